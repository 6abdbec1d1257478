package protobuf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/weirstream/weir/internal/confine"
)

// Type is a message type that is loaded at run time.
type Type struct {
	of protoreflect.MessageDescriptor
}

// TypeOf returns the type of a descriptor.
func TypeOf(d protoreflect.MessageDescriptor) *Type { return &Type{d} }

// LoadType finds a message type in a descriptor set, by its full name, such as shop.Order, or by the name of its Java class. The commands
// protoc --include_imports --descriptor_set_out=FILE and buf build -o FILE write such a file.
func LoadType(path, message string) (*Type, error) {
	b, err := confine.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("protobuf: the descriptor set: %w", err)
	}
	t, err := NewType(b, message)
	if err != nil {
		return nil, fmt.Errorf("protobuf: the descriptor set %s: %w", path, err)
	}
	return t, nil
}

// NewType is LoadType for the content of a file.
func NewType(descriptorSet []byte, message string) (*Type, error) {
	set := &descriptorpb.FileDescriptorSet{}
	if err := proto.Unmarshal(descriptorSet, set); err != nil {
		return nil, fmt.Errorf("cannot parse it: %w; protoc --include_imports --descriptor_set_out=FILE writes one", err)
	}
	files, err := protodesc.NewFiles(set)
	if err != nil {
		return nil, fmt.Errorf("%w; was it written without --include_imports?", err)
	}
	var all []string
	var found protoreflect.MessageDescriptor
	files.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		eachMessage(f.Messages(), func(m protoreflect.MessageDescriptor) {
			all = append(all, string(m.FullName()))
			if string(m.FullName()) == message || found == nil && isJava(f, m, message) {
				found = m
			}
		})
		return true
	})
	if found == nil {
		slices.Sort(all)
		return nil, fmt.Errorf("it has no message %q; there are %s", message, strings.Join(all, ", "))
	}
	return &Type{found}, nil
}

func eachMessage(all protoreflect.MessageDescriptors, do func(m protoreflect.MessageDescriptor)) {
	for i := range all.Len() {
		if m := all.Get(i); !m.IsMapEntry() {
			do(m)
			eachMessage(m.Messages(), do)
		}
	}
}

// isJava reports whether name is that of the class which protoc makes of m: com.shop.Order, or com.shop.OrderOuterClass$Order where all
// classes of a file lie in one.
func isJava(f protoreflect.FileDescriptor, m protoreflect.MessageDescriptor, name string) bool {
	pack := string(f.Package())
	if o, ok := f.Options().(*descriptorpb.FileOptions); ok && o.GetJavaPackage() != "" {
		pack = o.GetJavaPackage()
	}
	class, ok := strings.CutPrefix(name, pack+".")
	if pack == "" {
		class, ok = name, true
	}
	own := strings.ReplaceAll(strings.TrimPrefix(string(m.FullName()), string(f.Package())+"."), ".", "$")
	return ok && (class == own || strings.HasSuffix(class, "$"+own))
}

// Name returns the full name of the message type.
func (t *Type) Name() string { return string(t.of.FullName()) }

// Fields returns the names of the message's fields, in their order.
func (t *Type) Fields() []string {
	var all []string
	for i := range t.of.Fields().Len() {
		all = append(all, string(t.of.Fields().Get(i).Name()))
	}
	return all
}

func (t *Type) check() error {
	if t == nil || t.of == nil {
		return errors.New("protobuf: no type was given; LoadType reads one")
	}
	return nil
}

func (t *Type) message() *dynamicpb.Message { return dynamicpb.NewMessage(t.of) }

// resolver finds what Any holds. Nothing is: it stays as it is.
var resolver = &protoregistry.Types{}
