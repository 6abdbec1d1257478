package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/google/go-licenses/v2/licenses"
)

const (
	noticesName = "THIRD_PARTY_NOTICES.txt"
	weirModule  = "github.com/weirstream/weir"
)

// accepted are the licences under which Weir may include others' work, by their SPDX names. MPL-2.0 covers only its own files,
// and asks that recipients are told where their source is, which noticesIntroduction does.
var accepted = []string{
	"0BSD", "Apache-2.0", "BSD-2-Clause", "BSD-3-Clause", "CC0-1.0", "ICU", "ISC", "MIT", "MPL-2.0", "Unicode-DFS-2016", "Unlicense", "Zlib",
	"GNU-All-permissive-Copying-License", // the classifier's name for FSFAP, which covers build scripts of Thrift
}

const noticesIntroduction = `Third-party notices

Weir is licensed under the Apache License 2.0. This file lists the work of others that it includes. The numbers in brackets refer to
the licences and notices at the end.

The Go modules are unchanged. Get the source of one with "go mod download MODULE@VERSION".

A container image may also have Mozilla's CA certificates, from https://hg.mozilla.org/projects/nss, under the Mozilla Public
License 2.0 (https://mozilla.org/MPL/2.0), and IANA's time zones, which are in the public domain.
`

// The sections of the notices.
const (
	sectionGo     = "Go"
	sectionUI     = "Web UI"
	sectionPython = "Python"
	sectionJava   = "Java: not included, but downloaded when a job jar first runs. Each jar has its own notices"
	sectionData   = "Data"
)

// component is one work of others.
type component struct {
	section, name string
	licenses      []string // SPDX names, all of which apply
	texts         []string // of its licences and notices
}

// program is a main package, with all that its binaries include.
type program struct {
	dir       string
	platforms []string
	wheels    string // the directory with the wheels that its Python package embeds
}

// goPackage has fields of the output of go list.
type goPackage struct {
	Dir, ImportPath string
	EmbedFiles      []string
	Module          *struct{ Path, Version, Dir string } // nil in the standard library
}

// notices returns the content of the file noticesName. Its error names each component whose licence is unknown or not accepted.
func (p program) notices() ([]byte, error) {
	packages, err := p.packages()
	if err != nil {
		return nil, err
	}
	all, err := goComponents(packages)
	problems := []error{err}
	for _, pkg := range packages {
		if !pkg.isOwn() {
			continue
		}
		for _, name := range pkg.EmbedFiles {
			found, err := p.embeddedComponents(filepath.Join(pkg.Dir, name))
			all, problems = append(all, found...), append(problems, err)
		}
	}
	for _, c := range all {
		problems = append(problems, c.check())
	}
	if err := errors.Join(problems...); err != nil {
		return nil, fmt.Errorf("cannot write %s:\n%w\nreplace these components, or review their licences and add them to "+
			"deploy/packaging/notices.go", noticesName, err)
	}
	return formatNotices(all), nil
}

func (c component) check() error {
	if len(c.licenses) == 0 {
		return fmt.Errorf("%s: its licence is unknown", c.name)
	}
	for _, name := range c.licenses {
		if !slices.Contains(accepted, name) {
			return fmt.Errorf("%s: the licence %s is not accepted", c.name, name)
		}
	}
	return nil
}

func (p goPackage) isOwn() bool {
	return p.Module != nil && strings.HasPrefix(p.Module.Path+"/", weirModule+"/")
}

// packages lists the packages that the program has on any of its platforms, sorted by import path.
func (p program) packages() ([]goPackage, error) {
	all := map[string]goPackage{}
	for _, platform := range p.platforms {
		goos, goarch, _ := strings.Cut(platform, "/")
		c := exec.Command("go", "list", "-deps", "-json=Dir,ImportPath,EmbedFiles,Module", ".")
		c.Dir, c.Stderr, c.Env = p.dir, os.Stderr, append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch)
		out, err := c.Output()
		for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
			var pkg goPackage
			err = d.Decode(&pkg)
			all[pkg.ImportPath] = pkg
		}
		if err != nil {
			return nil, fmt.Errorf("listing the packages of %s for %s: %w", p.dir, platform, err)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b goPackage) int { return cmp.Compare(a.ImportPath, b.ImportPath) }), nil
}

// goComponents returns the standard library, and each module of others. A module has the licences and notices in the directories
// of the given packages and above them.
func goComponents(packages []goPackage) ([]component, error) {
	files := map[string][]string{}
	for _, pkg := range packages {
		switch {
		case pkg.ImportPath == "runtime":
			files["The standard library"] = []string{filepath.Join(pkg.Dir, "..", "..", "LICENSE")}
		case pkg.Module != nil && !pkg.isOwn():
			found, err := licenses.FindCandidates(pkg.Dir, pkg.Module.Dir)
			if err != nil {
				return nil, err
			}
			name := pkg.Module.Path + "@" + pkg.Module.Version
			files[name] = append(files[name], slices.DeleteFunc(found, isNoLicenseFile)...)
		}
	}
	var all []component
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(files)) {
		c, err := componentOf(sectionGo, name, slices.Compact(slices.Sorted(slices.Values(files[name]))))
		problems = append(problems, err)
		if err == nil {
			all = append(all, c)
		}
	}
	return all, errors.Join(problems...)
}

func isNoLicenseFile(path string) bool {
	return hasNamePrefix(path, "README") || filepath.Ext(path) == ".go"
}

func hasNamePrefix(path, prefix string) bool {
	return strings.HasPrefix(strings.ToUpper(filepath.Base(path)), prefix)
}

// classifier takes seconds to load.
var classifier = sync.OnceValues(licenses.NewClassifier)

// componentOf identifies the licences in files. Each file must have one, unless it is a NOTICE.
func componentOf(section, name string, files []string) (component, error) {
	c := component{section: section, name: name}
	known, err := classifier()
	if err != nil {
		return c, err
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			return c, fmt.Errorf("%s: %w", name, err)
		}
		found, err := known.Identify(path)
		if err != nil {
			return c, fmt.Errorf("%s: %w", name, err)
		}
		if len(found) == 0 && !hasNamePrefix(path, "NOTICE") {
			return c, fmt.Errorf("%s: the licence in %s is unknown", name, path)
		}
		for _, l := range found {
			c.licenses = append(c.licenses, l.Name)
		}
		c.texts = append(c.texts, string(text))
	}
	return c, nil
}

// formatNotices lists the components by section, and then each distinct text once.
func formatNotices(all []component) []byte {
	var list, texts bytes.Buffer
	list.WriteString(noticesIntroduction)
	rule := strings.Repeat("=", 80)
	numbers := map[string]int{}
	for _, section := range []string{sectionGo, sectionUI, sectionPython, sectionData, sectionJava} {
		lines := map[string]bool{}
		for _, c := range all {
			if c.section != section {
				continue
			}
			line := c.name + ": " + strings.Join(slices.Compact(slices.Sorted(slices.Values(c.licenses))), ", ")
			for _, text := range c.texts {
				text = strings.Trim(text, "\r\n")
				if numbers[text] == 0 {
					numbers[text] = len(numbers) + 1
					fmt.Fprintf(&texts, "\n%s\n[%d]\n\n%s\n", rule, numbers[text], text)
				}
				line += fmt.Sprintf(" [%d]", numbers[text])
			}
			lines[line] = true
		}
		if len(lines) > 0 {
			fmt.Fprintf(&list, "\n%s\n%s\n\n%s\n", rule, section, strings.Join(slices.Sorted(maps.Keys(lines)), "\n"))
		}
	}
	return append(list.Bytes(), texts.Bytes()...)
}
