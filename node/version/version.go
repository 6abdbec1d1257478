package version

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Name is the release that this source belongs to: the newest heading of CHANGELOG.md.
const Name = "0.6"

// shortRevision is how many letters of a revision people compare.
const shortRevision = 12

// Info is what the go command has put into this binary.
func Info() *debug.BuildInfo {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return info
}

// Release is the release of this binary, for other nodes.
func Release() string {
	return cmp.Or(strings.TrimPrefix(Info().Main.Version, "(devel)"), "devel")
}

// Revision is the commit it was built from; "" if it is not known.
func Revision() string {
	for _, s := range Info().Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	return ""
}

// Of is the tag of the build or else Name, and the revision with its time if the build was stamped with one.
func Of(info *debug.BuildInfo) string {
	set := map[string]string{}
	for _, s := range info.Settings {
		set[s.Key] = s.Value
	}
	revision := set["vcs.revision"]
	revision = revision[:min(shortRevision, len(revision))]
	version := info.Main.Version
	if version == "" || version == "(devel)" || revision != "" && strings.Contains(version, revision) {
		version = Name // what the go command makes up of a revision says it twice
	}
	if revision == "" {
		return version + ", of no known revision (built with -buildvcs=false, or from no checkout)"
	}
	if set["vcs.modified"] == "true" {
		revision += " with changes"
	}
	if t := set["vcs.time"]; t != "" {
		revision += ", " + t + ","
	}
	return version + " " + revision
}
