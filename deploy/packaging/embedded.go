package main

import (
	"archive/zip"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file finds the work of others in the files that Weir's own packages embed. Tools of each language report it: Vite for the
// web UI, and Maven's license plugin for Java. Their reports are committed, so that a release needs neither Node.js nor Java.

//go:embed licenses
var dataLicenses embed.FS

// dataSources describes the embedded tables that come from others, by file name. text is a file of dataLicenses.
var dataSources = map[string]struct{ name, license, text string }{
	"blocks.txt":        {"The Unicode Character Database", "Unicode-DFS-2016", "unicode.txt"},
	"scripts.txt":       {"The Unicode Character Database", "Unicode-DFS-2016", "unicode.txt"},
	"zonenames.txt":     {"The names of time zones in the Unicode CLDR", "Unicode-DFS-2016", "unicode.txt"},
	"lesmiserables.txt": {"The graph of Les Misérables in NetworkX", "BSD-3-Clause", "networkx.txt"},
	"datafaker.txt":     {"The names of Datafaker's expressions (https://www.datafaker.net)", "Apache-2.0", ""},

	"utf8mb4_0900_ai_ci.gz":     {"The Default Unicode Collation Element Table", "Unicode-DFS-2016", "unicode.txt"},
	"utf8mb4_unicode_520_ci.gz": {"The Default Unicode Collation Element Table", "Unicode-DFS-2016", "unicode.txt"},
	"utf8mb4_unicode_ci.gz":     {"The Default Unicode Collation Element Table", "Unicode-DFS-2016", "unicode.txt"},
}

// embeddedComponents returns the work of others that an embedded file has or lists.
func (p program) embeddedComponents(file string) ([]component, error) {
	name := filepath.Base(file)
	if data, ok := dataSources[name]; ok {
		c := component{section: sectionData, name: data.name, licenses: []string{data.license}}
		if data.text == "" { // Weir's own licence has the text
			return []component{c}, nil
		}
		text, err := dataLicenses.ReadFile("licenses/" + data.text)
		c.texts = []string{string(text)}
		return []component{c}, err
	}
	switch {
	case name == "LICENSES.txt":
		return bundleComponents(file)
	case name == "requirements.txt":
		return wheelComponents(p.wheels)
	case name == "sdk.sha256":
		return sdkComponents(file, filepath.Join(filepath.Dir(file), "sdk.licenses"))
	case filepath.Ext(name) == ".jar":
		return nil, checkOwnJar(file)
	}
	return nil, nil
}

// bundleHeading matches the heading of a library in Vite's report. The licence is missing if its package declares none.
var bundleHeading = regexp.MustCompile(`(?m)^## (\S+) - (\S+)(?: \((.+)\))?$`)

// bundleComponents reads Vite's report of the libraries in the web UI.
func bundleComponents(report string) (all []component, err error) {
	content, err := os.ReadFile(report)
	if err != nil {
		return nil, err
	}
	texts := bundleHeading.Split(string(content), -1)[1:]
	for i, m := range bundleHeading.FindAllStringSubmatch(string(content), -1) {
		c := component{section: sectionUI, name: m[1] + "@" + m[2]}
		if m[3] != "" {
			c.licenses = []string{m[3]}
		}
		if strings.TrimSpace(texts[i]) != "" { // a part of another package has no text of its own
			c.texts = []string{texts[i]}
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s lists no library: has the format of Vite's report changed?", report)
	}
	return all, nil
}

// wheelComponents identifies the licences of the wheels in dir.
func wheelComponents(dir string) (all []component, err error) {
	wheels, err := fs.Glob(os.DirFS(dir), "*.whl")
	if err != nil {
		return nil, err
	}
	for _, name := range wheels {
		c, err := wheelComponent(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

var wheelLicense = regexp.MustCompile(`(?i)\.dist-info/(licenses/.*[^/]|(LICEN[CS]E|COPYING|NOTICE)[^/]*)$`)

func wheelComponent(wheel string) (component, error) {
	z, err := zip.OpenReader(wheel)
	if err != nil {
		return component{}, fmt.Errorf("%s: %w", wheel, err)
	}
	defer z.Close()
	dir, err := os.MkdirTemp("", "weir-wheel-") // the classifier reads only files
	if err != nil {
		return component{}, err
	}
	defer os.RemoveAll(dir)
	var files []string
	for i, f := range z.File {
		if !wheelLicense.MatchString(f.Name) {
			continue
		}
		text, err := fs.ReadFile(z, f.Name)
		if err != nil {
			return component{}, fmt.Errorf("%s: %w", wheel, err)
		}
		files = append(files, filepath.Join(dir, fmt.Sprint(path.Base(f.Name), ".", i)))
		if err := os.WriteFile(files[len(files)-1], text, 0o600); err != nil {
			return component{}, err
		}
	}
	return componentOf(sectionPython, filepath.Base(wheel), files)
}

// checkOwnJar fails if a jar has a class whose source is not in Weir's folder java, such as that of a library.
func checkOwnJar(jar string) error {
	dir := filepath.Dir(jar)
	if filepath.Base(dir) != "java" {
		dir = filepath.Dir(dir)
	}
	sources := map[string]bool{}
	err := filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		sources[outerClass(file)] = sources[outerClass(file)] || filepath.Ext(file) == ".java"
		return err
	})
	if err != nil {
		return err
	}
	z, err := zip.OpenReader(jar)
	if err != nil {
		return fmt.Errorf("%s: %w", jar, err)
	}
	defer z.Close()
	for _, f := range z.File {
		if kind := path.Ext(f.Name); kind == ".jar" || kind == ".class" && !sources[outerClass(f.Name)] {
			return fmt.Errorf("%s: the licence of %s is unknown, because %s does not have its source", jar, f.Name, dir)
		}
	}
	return nil
}

// outerClass returns the name of the top-level class that a source or class file belongs to.
func outerClass(file string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(path.Base(file), path.Ext(file)), "$")
	return name
}

// mavenNames has the SPDX names of licences, by the names that POMs give them.
var mavenNames = map[string]string{
	"Apache-2.0": "Apache-2.0", "Apache 2": "Apache-2.0", "Apache 2.0": "Apache-2.0", "Apache License 2.0": "Apache-2.0",
	"Apache License, Version 2.0": "Apache-2.0", "The Apache License, Version 2.0": "Apache-2.0",
	"The Apache Software License, Version 2.0": "Apache-2.0",

	"3-Clause BSD License": "BSD-3-Clause", "New BSD License": "BSD-3-Clause", "MIT License": "MIT", "Unicode/ICU License": "ICU",
}

// mavenLine matches a line of Maven's report: the licences in parentheses, a title, and the artifact with its home page.
var mavenLine = regexp.MustCompile(`(?m)^ *\((.*?)\) [^(].* ?\(([^ :()]+):([^ :]+):(\S+) - .*\)$`)

// sdkComponents returns the jars that the list sums pins, with the licences that Maven's report has for them.
func sdkComponents(sums, report string) (all []component, err error) {
	pinned, sumsErr := os.ReadFile(sums)
	reported, reportErr := os.ReadFile(report)
	if err := errors.Join(sumsErr, reportErr); err != nil {
		return nil, err
	}
	byFolder := map[string]component{}
	for _, m := range mavenLine.FindAllStringSubmatch(string(reported), -1) {
		// The licences of a POM are alternatives, so one that is accepted is enough.
		choices := strings.Split(m[1], ") (")
		chosen := choices[0]
		if i := slices.IndexFunc(choices, func(name string) bool { return mavenNames[name] != "" }); i >= 0 {
			chosen = mavenNames[choices[i]]
		}
		folder := path.Join(strings.ReplaceAll(m[2], ".", "/"), m[3], m[4])
		byFolder[folder] = component{section: sectionJava, name: strings.Join(m[2:], ":"), licenses: []string{chosen}}
	}
	for line := range slices.Chunk(strings.Fields(string(pinned)), 2) {
		jar := line[len(line)-1]
		c, ok := byFolder[path.Dir(jar)]
		if !ok {
			return nil, fmt.Errorf("%s: its licence is unknown, because %s does not list it: run make jars-licenses", path.Base(jar), report)
		}
		all = append(all, c)
	}
	return all, nil
}
