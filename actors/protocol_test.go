package actors

import "testing"

// A node refuses programs of another Protocol, also those that it has stored for its running jobs. So a change of any
// message makes all users build their programs again, and needs a step in docs/operate/upgrading.md.
func TestProtocolIsTheReleasedOne(t *testing.T) {
	const released = "31d67e6d123cc325"
	if Protocol != released {
		t.Errorf("Protocol is %s, and released programs speak %s: keep the messages in wire.go, and see extensions.go", Protocol, released)
	}
}
