package jars

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "generate Protocol.java")

const protocolHead = `// Code generated from protocol.go by "make jars-runner". DO NOT EDIT.
package weir.jars;

import java.io.IOException;
import java.util.List;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** The constants and messages that protocol.go declares and explains. */
final class Protocol {
    private Protocol() {}

`

const recordTemplate = `
    record %[1]s(%[2]s) {
        static %[1]s read(DataInputDeserializer in) throws IOException {
            return new %[1]s(
                %[3]s);
        }

        void write(DataOutputSerializer out) throws IOException {
            %[4]s;
        }
    }
`

// javaType has the Java for a type of Go. write has a verb for the value.
type javaType struct{ name, boxed, read, write string }

func javaTypeOf(t types.Type) javaType {
	basic, ok := map[string]javaType{
		"bool":   {"boolean", "Boolean", "in.readBoolean()", "out.writeBoolean(%s)"},
		"int":    {"int", "Integer", "in.readInt()", "out.writeInt(%s)"},
		"int64":  {"long", "Long", "in.readLong()", "out.writeLong(%s)"},
		"string": {"String", "String", "Wire.readText(in)", "Wire.writeText(out, %s)"},
		"[]byte": {"byte[]", "byte[]", "Wire.readBytes(in)", "Wire.writeBytes(out, %s)"},
	}[t.String()]
	if ok {
		return basic
	}
	if slice, ok := t.(*types.Slice); ok {
		e := javaTypeOf(slice.Elem())
		list := "List<" + e.boxed + ">"
		return javaType{list, list, "Wire.readList(in, () -> " + e.read + ")", "Wire.writeList(out, %s, e -> " + fmt.Sprintf(e.write, "e") + ")"}
	}
	name := t.(*types.Named).Obj().Name()
	name = strings.ToUpper(name[:1]) + name[1:]
	return javaType{name, name, name + ".read(in)", "%s.write(out)"}
}

func javaRecord(message types.Type) string {
	var components, reads, writes []string
	for field := range message.Underlying().(*types.Struct).Fields() {
		t, name := javaTypeOf(field.Type()), strings.ToLower(field.Name()[:1])+field.Name()[1:]
		components, reads, writes = append(components, t.name+" "+name), append(reads, t.read), append(writes, fmt.Sprintf(t.write, name))
	}
	return fmt.Sprintf(recordTemplate, javaTypeOf(message).name, strings.Join(components, ", "),
		strings.Join(reads, ",\n                "), strings.Join(writes, ";\n            "))
}

func TestProtocolOfTheJVMIsGenerated(t *testing.T) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "protocol.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	declared, err := new(types.Config).Check("jars", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var constants, records string
	wordEnd := regexp.MustCompile(`([a-z])([A-Z])`)
	for _, name := range declared.Scope().Names() {
		switch d := declared.Scope().Lookup(name).(type) {
		case *types.Const:
			constants += fmt.Sprintf("    static final int %s = %v;\n", strings.ToUpper(wordEnd.ReplaceAllString(name, "${1}_$2")), d.Val())
		case *types.TypeName:
			records += javaRecord(d.Type())
		}
	}
	path, want := "java/src/weir/jars/Protocol.java", protocolHead+constants+records+"}\n"
	if *rewrite {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("%s is stale (%v): run make jars-runner", path, err)
	}
}

// WireTest.java has the same bytes.
func TestMessageEncoding(t *testing.T) {
	m := mainRequest{"é", "", true, false, []string{"a"}, []setting{{"k", "v"}}}
	encoded := *new(frame).message(m)
	if got := fmt.Sprintf("%x", encoded); got != "00000002c3a900000000010000000001000000016100000001000000016b0000000176" {
		t.Errorf("the message became %s", got)
	}
	for size := range len(encoded) + 1 {
		b := &body{rest: encoded[:size]}
		got, whole := readMessage[mainRequest](b), size == len(encoded)
		if whole != (b.err == nil) || whole && !reflect.DeepEqual(got, m) {
			t.Errorf("%d of %d bytes: %+v, %v", size, len(encoded), got, b.err)
		}
	}
}
