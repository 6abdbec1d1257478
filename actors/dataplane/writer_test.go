package dataplane

import "testing"

func TestMessagesLingerForEachOther(t *testing.T) {
	clock := newHandClock()
	w := newWriter(clock)
	for name, end := range map[string]func(){
		"the time":          func() { clock.advance(linger) },
		"an urgent message": func() { w.control(header{kind: ping}, nil) },
		"a full queue": func() {
			for range lingeringBuffers {
				w.send(&buffer{make([]byte, 2*smallBytes)}, true)
			}
		},
	} {
		for range 100 {
			w.queueControl(header{kind: credit, number: 1}, nil, true)
		}
		if len(w.ready) > 0 {
			t.Fatalf("the writer was woken before %s", name)
		}
		end()
		await(t, name, w.ready)
		if got := len(w.swap(nil)[0].b) / headerBytes; got < 100 {
			t.Errorf("after %s, the first write has %d of 100 messages", name, got)
		}
		w = newWriter(clock)
	}
}
