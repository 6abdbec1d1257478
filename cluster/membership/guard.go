package membership

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

// Limits of one stream.
const (
	// maxStream, in bytes, bounds what is read from one stream; the state of a large cluster takes some MiB.
	maxStream = 24 << 20
	// maxStates bounds the members, dead ones included, in one exchange: room for all is made before they are read.
	maxStates = 2 * maxMembers
	// maxMessage, in bytes, bounds one message between members.
	maxMessage = 4 << 10
	// maxHeader, in bytes, is the longest beginning of a stream that is looked at.
	maxHeader = 64
)

// The types of streams, by their first byte.
const (
	typePing       = 0
	typeAck        = 2
	typePushPull   = 6
	typeUser       = 8
	typeCompressed = 9
	typeEncrypted  = 10
	typeError      = 13
)

// guard is a stream that looks at its first bytes before memberlist does, which makes room for as many members as a header
// says. What does not begin as memberlist would write it is an error of the first Read, and memberlist closes it with that
// reason. Only one goroutine reads.
type guard struct {
	net.Conn
	encrypted bool
	closed    func()
	once      sync.Once

	checked bool
	failed  error
	ahead   []byte // read and not handed on yet
	read    int
}

// Close implements net.Conn.
func (g *guard) Close() error {
	g.once.Do(g.closed)
	return g.Conn.Close()
}

// Read implements net.Conn.
func (g *guard) Read(b []byte) (int, error) {
	if !g.checked {
		g.checked = true
		g.failed = g.check()
	}
	if g.failed != nil {
		return 0, g.failed
	}
	if len(g.ahead) > 0 {
		n := copy(b, g.ahead)
		g.ahead = g.ahead[n:]
		return n, nil
	}
	if g.read >= maxStream {
		return 0, fmt.Errorf("a gossip stream of more than %d bytes", maxStream)
	}
	n, err := g.Conn.Read(b[:min(len(b), maxStream-g.read)])
	g.read += n
	return n, err
}

// next reads one byte ahead.
func (g *guard) next() (byte, error) {
	if len(g.ahead) >= maxHeader {
		return 0, errors.New("a gossip stream with an unterminated header")
	}
	var b [1]byte
	if _, err := io.ReadFull(g.Conn, b[:]); err != nil {
		if errors.Is(err, io.EOF) && len(g.ahead) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return 0, err
	}
	g.ahead = append(g.ahead, b[0])
	return b[0], nil
}

func (g *guard) check() error {
	kind, err := g.next()
	if err != nil {
		return err
	}
	switch {
	case kind == typeEncrypted:
		return g.checkEncrypted()
	case g.encrypted: // memberlist says what is wrong with it
		return nil
	case kind == typePushPull:
		return g.header(map[string]uint64{"Nodes": maxStates, "UserStateLen": maxMessage, "Join": 1})
	case kind == typeUser:
		return g.header(map[string]uint64{"UserMsgLen": maxMessage})
	case kind == typePing, kind == typeAck, kind == typeError:
		return nil
	case kind == typeCompressed:
		return errors.New("a compressed gossip stream: Weir nodes do not compress gossip")
	}
	return fmt.Errorf("a stream that begins with byte %#x: this is not gossip", kind)
}

func (g *guard) checkEncrypted() error {
	var size [4]byte
	for i := range size {
		b, err := g.next()
		if err != nil {
			return err
		}
		size[i] = b
	}
	if n := binary.BigEndian.Uint32(size[:]); n > maxStream {
		return fmt.Errorf("an encrypted gossip stream of %d bytes, the limit is %d", n, maxStream)
	}
	return nil
}

// header reads a map in MessagePack that has just the keys of limits, with numbers up to them.
func (g *guard) header(limits map[string]uint64) error {
	b, err := g.next()
	if err != nil {
		return err
	}
	if int(b) != 0x80+len(limits) {
		return fmt.Errorf("a gossip header that begins with byte %#x", b)
	}
	seen := map[string]bool{}
	for range limits {
		key, err := g.key()
		if err != nil {
			return err
		}
		limit, known := limits[key]
		if !known || seen[key] {
			return fmt.Errorf("a gossip header with field %q", key)
		}
		seen[key] = true
		n, err := g.number()
		if err != nil {
			return err
		}
		if n > limit {
			return fmt.Errorf("a gossip header with %s %d, the limit is %d", key, n, limit)
		}
	}
	return nil
}

func (g *guard) key() (string, error) {
	b, err := g.next()
	if err != nil {
		return "", err
	}
	if b&0xe0 != 0xa0 {
		return "", fmt.Errorf("a gossip header with byte %#x for a field", b)
	}
	key := make([]byte, b&0x1f)
	for i := range key {
		if key[i], err = g.next(); err != nil {
			return "", err
		}
	}
	return string(key), nil
}

// number reads a positive number, or a bool as 0 or 1.
func (g *guard) number() (n uint64, err error) {
	b, err := g.next()
	if err != nil {
		return 0, err
	}
	width := 0
	switch b {
	case 0xc2, 0xc3:
		return uint64(b - 0xc2), nil
	case 0xcc, 0xd0:
		width = 1
	case 0xcd, 0xd1:
		width = 2
	case 0xce, 0xd2:
		width = 4
	case 0xcf, 0xd3:
		width = 8
	default:
		if b < 0x80 {
			return uint64(b), nil
		}
		return 0, fmt.Errorf("a gossip header with byte %#x for a number", b)
	}
	for range width {
		d, err := g.next()
		if err != nil {
			return 0, err
		}
		n = n<<8 | uint64(d)
	}
	return n, nil
}
