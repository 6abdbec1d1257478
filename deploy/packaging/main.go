// Command packaging builds Weir's release files: archives, deb and rpm packages, an OCI image archive and their checksums.
// Each has the third-party notices, which notices.go generates.
// It is a module of its own, so that Weir does not depend on what it uses. Run it with make dist.
package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// supported are the platforms that a release has.
var supported = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"}

// versionPattern matches the versions that deb, rpm and image tags all accept.
var versionPattern = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)

// release is what all files of one run have in common.
type release struct {
	root, out string // the checkout, and the directory for the results
	version   string
	revision  string
	time      time.Time // of the commit. Every file gets it, so that a build is reproducible.
	source    []file    // by their paths in the checkout
	notices   string    // the path of the file noticesName
	written   []string  // names in out
}

// binary is weir, compiled for one platform.
type binary struct{ os, arch, path string }

// file is a file of a package. Its content is data, or that of the file at source.
type file struct {
	name   string
	mode   os.FileMode
	source string
	data   []byte
	owner  int
}

func main() {
	root := flag.String("root", "../..", "the checkout of Weir")
	out := flag.String("out", "../../dist", "directory for the results")
	platforms := flag.String("platforms", strings.Join(supported, " "), "platforms to build for, separated by spaces or commas")
	version := flag.String("version", "", "version, such as 1.2.3 (default: the tag of the commit, or 0.0.0-DATE-COMMIT)")
	only := flag.String("notices", "", "write only the third-party notices of this main package of the checkout, such as cmd/weir")
	flag.Parse()
	chosen := strings.Fields(strings.ReplaceAll(*platforms, ",", " "))
	var err error
	if *only != "" { // for a Dockerfile, which has put the wheels into the checkout
		err = writeNotices(program{filepath.Join(*root, *only), chosen, filepath.Join(*root, cloudpickleFolder)}, *out)
	} else {
		err = run(*root, *out, *version, chosen)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(root, out, version string, platforms []string) error {
	if len(platforms) == 0 {
		platforms = supported
	}
	for _, p := range platforms {
		if !slices.Contains(supported, p) {
			return fmt.Errorf("unknown platform %q: choose from %s", p, strings.Join(supported, ", "))
		}
	}
	r, err := newRelease(root, out, version)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "weir-dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	overlay, err := r.cloudpickleOverlay(work)
	if err != nil {
		return err
	}
	fmt.Println("collecting the third-party notices")
	if err := writeNotices(program{filepath.Join(r.root, "cmd", "weir"), platforms, filepath.Join(work, wheelsFolder)}, work); err != nil {
		return err
	}
	r.notices = filepath.Join(work, noticesName)
	var binaries []binary
	for _, p := range slices.Compact(slices.Sorted(slices.Values(platforms))) {
		b, err := r.compile(p, overlay, work)
		if err != nil {
			return err
		}
		binaries = append(binaries, b)
	}
	return r.pack(binaries, work)
}

// writeNotices writes the file noticesName into dir.
func writeNotices(p program, dir string) error {
	text, err := p.notices()
	if err == nil {
		err = os.MkdirAll(dir, 0o777)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, noticesName), text, 0o644)
}

func newRelease(root, out, version string) (*release, error) {
	r := &release{out: out}
	var err error
	if r.root, err = filepath.Abs(root); err != nil {
		return nil, err
	}
	commit, err := r.output("git", "log", "-1", "--format=%H %ct")
	if err != nil {
		return nil, fmt.Errorf("%s must be a git checkout: %w", r.root, err)
	}
	revision, seconds, _ := strings.Cut(commit, " ")
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return nil, err
	}
	r.revision, r.time = revision, time.Unix(unix, 0).UTC()
	if version == "" {
		if version, err = r.output("git", "describe", "--exact-match", "--tags", "--match=v[0-9]*"); err != nil {
			version = "0.0.0-" + r.time.Format("20060102150405") + "-" + revision[:12]
		}
	}
	if r.version = strings.TrimPrefix(version, "v"); !versionPattern.MatchString(r.version) {
		return nil, fmt.Errorf("version %q is not of the form 1.2.3 or 1.2.3-rc.1", version)
	}
	if r.source, err = r.sourceFiles(); err != nil {
		return nil, err
	}
	return r, os.MkdirAll(out, 0o777)
}

// output runs a command in the checkout.
func (r *release) output(name string, args ...string) (string, error) {
	c := exec.Command(name, args...)
	c.Dir = r.root
	out, err := c.Output()
	return strings.TrimSpace(string(out)), err
}

// sourceFiles are the manual and the code that projects of "weir new" compile. Tests are left out, except the one that it copies.
func (r *release) sourceFiles() (files []file, err error) {
	names, err := r.output("git", "ls-files", "-z")
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		test := strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/")
		if test && !strings.HasPrefix(name, "node/cli/starter/") || strings.HasPrefix(name, ".") {
			continue
		}
		path := filepath.Join(r.root, name)
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		mode := os.FileMode(0o644)
		if info.Mode()&0o100 != 0 {
			mode = 0o755
		}
		files = append(files, file{name: name, mode: mode, source: path})
	}
	return files, nil
}

// compile uses the flags of make build, so that the two share the build cache.
func (r *release) compile(platform, overlay, work string) (binary, error) {
	var b binary
	b.os, b.arch, _ = strings.Cut(platform, "/")
	b.path = filepath.Join(work, "weir-"+b.os+"-"+b.arch)
	fmt.Println("compiling for", platform)
	c := exec.Command("go", "build", "-tags", "grpcnotrace", "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags", "-s -w",
		"-overlay", overlay, "-o", b.path, "./cmd/weir")
	c.Dir, c.Stdout, c.Stderr = r.root, os.Stdout, os.Stderr
	c.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+b.os, "GOARCH="+b.arch)
	if err := c.Run(); err != nil {
		return b, fmt.Errorf("compiling for %s: %w", platform, err)
	}
	return b, nil
}

// tree is what an installation has below its prefix, such as /usr.
func (r *release) tree(prefix string, b binary) []file {
	files := []file{
		{name: prefix + "/bin/weir", mode: 0o755, source: b.path},
		{name: prefix + "/share/doc/weir/" + noticesName, mode: 0o644, source: r.notices},
	}
	for _, f := range r.source {
		if f.name == "LICENSE" || f.name == "README.md" {
			files = append(files, file{name: prefix + "/share/doc/weir/" + f.name, mode: f.mode, source: f.source})
		}
		if f.name == "deploy/start-cluster.sh" || f.name == "deploy/stop-cluster.sh" {
			files = append(files, file{name: prefix + "/bin/" + filepath.Base(f.name), mode: 0o755, source: f.source})
		}
		f.name = prefix + "/share/weir/src/" + f.name
		files = append(files, f)
	}
	return files
}

// pack writes all files of the release. work is a directory for temporary files.
func (r *release) pack(binaries []binary, work string) error {
	var linux []binary
	for _, b := range binaries {
		name := fmt.Sprintf("weir_%s_%s_%s", r.version, b.os, b.arch)
		if err := r.write(name+".tar.gz", func(w io.Writer) error { return writeTarGz(w, r.tree(name, b), r.time) }); err != nil {
			return err
		}
		if b.os != "linux" {
			continue
		}
		linux = append(linux, b)
		for _, format := range []string{"deb", "rpm"} {
			if err := r.write(name+"."+format, func(w io.Writer) error { return r.linuxPackage(w, format, b, work) }); err != nil {
				return err
			}
		}
	}
	if len(linux) > 0 {
		if err := r.write("weir_"+r.version+"_image.tar", func(w io.Writer) error { return r.image(w, linux) }); err != nil {
			return err
		}
	}
	return r.write("SHA256SUMS", r.checksums)
}

// write creates one file of the release. A failure leaves no part of it.
func (r *release) write(name string, content func(io.Writer) error) error {
	path := filepath.Join(r.out, name)
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	err = content(f)
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		_ = os.Remove(path)
		return fmt.Errorf("writing %s: %w", path, err)
	}
	r.written = append(r.written, name)
	fmt.Println("wrote", path)
	return nil
}

// checksums writes the format of sha256sum.
func (r *release) checksums(w io.Writer) error {
	for _, name := range slices.Sorted(slices.Values(r.written)) {
		data, err := os.ReadFile(filepath.Join(r.out, name))
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(w, "%x  %s\n", sha256.Sum256(data), name); err != nil {
			return err
		}
	}
	return nil
}
