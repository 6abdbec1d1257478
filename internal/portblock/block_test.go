package portblock

import "testing"

// A block is passed over while it is reserved, and while a server listens in it.
func TestTakenPortsArePassedOver(t *testing.T) {
	reserve := func() Block {
		tried.Store(0) // as another process, which begins at the same block
		b, err := Reserve()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(b.Release)
		return b
	}
	held := reserve()
	if reserve().First == held.First {
		t.Error("a block is reserved twice")
	}
	server, err := listen(held.First + Size - 1)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if held.Release(); reserve().First == held.First {
		t.Error("a block with a server is reserved")
	}
}
