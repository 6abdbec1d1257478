package actors

import (
	"errors"
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"

	"github.com/weirstream/weir/codec"
)

// wire lists the messages that may travel to another process. A message's position is its number on the wire.
var wire = slices.Concat(releasedWire, extensionWire)

// releasedWire lists the messages that all releases understand. It is frozen: see extensions.go for how to add one.
var releasedWire = []wireKind{
	wireOf[registerTaskManager](), wireOf[taskManagerStopped](), wireOf[registered](), wireOf[reportSlots](),
	wireOf[unknownTaskManager](), wireOf[startSlot](), wireOf[releaseSlot](), wireOf[restartSlot](),
	wireOf[pullDeployment](), wireOf[slotReady](), wireOf[slotFailed](), wireOf[slotStopped](),
	wireOf[deploy](), wireOf[start](), wireOf[triggerCheckpoint](), wireOf[closeSlot](),
	wireOf[checkpointCompleted](), wireOf[checkpointAborted](), wireOf[assignSplits](), wireOf[acknowledge](),
	wireOf[decline](), wireOf[subtaskDrained](), wireOf[subtaskClosed](), wireOf[requestSplits](), wireOf[Inject](),
	wireOf[vacated](), wireOf[fence](), wireOf[endInput](), wireOf[seekMaster](), wireOf[workerFailed](),
}

// wireKind is a type of message with its format.
type wireKind struct {
	typ         reflect.Type
	append      func(dst []byte, msg any) ([]byte, error)
	read        func(src []byte) (any, error)
	fingerprint string
}

func wireOf[T any]() wireKind {
	c := codec.MustFor[T]()
	return wireKind{
		typ: reflect.TypeFor[T](),
		append: func(dst []byte, msg any) ([]byte, error) {
			m := msg.(T)
			return c.Append(dst, &m)
		},
		read: func(src []byte) (any, error) {
			var m T
			rest, err := c.Read(src, &m)
			if err == nil && len(rest) > 0 {
				err = fmt.Errorf("%d bytes too many", len(rest))
			}
			return m, err
		},
		fingerprint: c.Fingerprint(),
	}
}

// numbers finds the number of a message's type.
var numbers = func() map[reflect.Type]byte {
	m := map[reflect.Type]byte{}
	for i, k := range wire {
		m[k.typ] = byte(i)
	}
	return m
}()

// maxMessage is how long an encoded message may be: a deployment that lists ten thousand slots has about 1 MiB.
const maxMessage = 8 << 20

// Protocol names the format of releasedWire. Processes with different ones cannot understand each other.
var Protocol = func() string {
	h := fnv.New64a()
	for _, k := range releasedWire {
		fmt.Fprintf(h, "%v %s\n", k.typ, k.fingerprint)
	}
	return fmt.Sprintf("%016x", h.Sum64())
}()

var errUnknownMessage = errors.New("no message of that number")

func appendMessage(dst []byte, msg any) ([]byte, error) {
	n, ok := numbers[reflect.TypeOf(msg)]
	if !ok {
		return nil, fmt.Errorf("%T stays within a process", msg)
	}
	dst, err := wire[n].append(append(dst, n), msg)
	if err == nil && len(dst) > maxMessage {
		err = fmt.Errorf("%T of %d bytes is longer than %d", msg, len(dst), maxMessage)
	}
	return dst, err
}

func readMessage(src []byte) (any, error) {
	if len(src) == 0 || int(src[0]) >= len(wire) {
		return nil, errUnknownMessage
	}
	if len(src) > maxMessage {
		return nil, fmt.Errorf("%d bytes are longer than %d", len(src), maxMessage)
	}
	msg, err := wire[src[0]].read(src[1:])
	if err != nil {
		return nil, fmt.Errorf("%v: %w", wire[src[0]].typ, err)
	}
	return msg, nil
}
