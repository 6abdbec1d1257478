package jars

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strings"
)

// maxDescriptor, in bytes, is how much is read of a manifest or a POM.
const maxDescriptor = 1 << 20

// Archive is the metadata of a jar.
type Archive struct {
	// MainClass is "" if the manifest names none.
	MainClass string
	// release is the SDK for the newest Flink that a POM in the jar names; "" if none does.
	release string
}

var (
	pomFlinkVersion = regexp.MustCompile(`(?i)<flink[.-]?version>\s*([12])\.|<groupId>org\.apache\.flink</groupId>\s*` +
		`<artifactId>flink-(?:streaming-java|clients|examples)</artifactId>\s*<version>([12])\.`)
	xmlComment = regexp.MustCompile(`(?s)<!--.*?-->`)
)

// ReadArchive reads the jar at a path. It needs no Java.
func ReadArchive(file string) (a Archive, err error) {
	z, err := zip.OpenReader(file)
	if errors.Is(err, zip.ErrFormat) {
		return a, fmt.Errorf("%s is not a jar: %w", file, err)
	} else if err != nil {
		return a, fmt.Errorf("cannot read the jar: %w", err)
	}
	defer func() { _ = z.Close() }() // it was only read
	for _, f := range z.File {
		manifest := f.Name == "META-INF/MANIFEST.MF"
		if pom, _ := path.Match("META-INF/maven/*/*/pom.xml", f.Name); !manifest && !pom {
			continue
		}
		text, err := readEntry(f)
		if err != nil {
			return a, fmt.Errorf("%s: %s: %w", file, f.Name, err)
		}
		if manifest {
			a.MainClass = cmp.Or(attribute(text, "program-class"), attribute(text, "Main-Class"))
		} else if m := pomFlinkVersion.FindStringSubmatch(xmlComment.ReplaceAllString(text, "")); m != nil {
			a.release = max(a.release, releases[m[1]+m[2]])
		}
	}
	return a, nil
}

func readEntry(f *zip.File) (string, error) {
	in, err := f.Open()
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(in, maxDescriptor))
	return string(text), errors.Join(err, in.Close())
}

// attribute returns a value of a manifest, in which a line that begins with a space continues the previous one.
func attribute(manifest, name string) string {
	for line := range strings.Lines(strings.NewReplacer("\r\n ", "", "\n ", "").Replace(manifest)) {
		if key, value, _ := strings.Cut(line, ":"); strings.EqualFold(key, name) {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
