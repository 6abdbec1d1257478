package settings

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3/s3config"
)

// Storage is the settings of the bundled file systems, in the form in which a node sends them to a program. Released programs
// depend on the names of its fields.
type Storage struct {
	S3 s3config.Options
}

// Storage returns the settings of the bundled file systems.
func (s *Settings) Storage() Storage { return Storage{s.S3} }

// FileSystems returns the settings that registered URL schemes take.
func (s Storage) FileSystems() filesystem.Settings { return filesystem.Settings{s3config.Scheme: s.S3} }

// FileSystems returns the settings that registered URL schemes take.
func (s *Settings) FileSystems() filesystem.Settings { return s.Storage().FileSystems() }

// declared lists what the file systems declare, with values that point into s.
func (s *Settings) declared() []filesystem.Setting { return s3config.Settings(&s.S3) }

// declaredValue returns the field of declared setting i.
func declaredValue[T any](i int) func(*Settings) *T {
	return func(s *Settings) *T { return s.declared()[i].Value.(*T) }
}

func fileSystemRows() (rows []row) {
	for i, d := range new(Settings).declared() {
		r := row{name: d.Key, doc: d.Description, derived: d.Default}
		switch d.Value.(type) {
		case *bool:
			r.field = boolean(declaredValue[bool](i))
		case *int:
			r.field = intSize(d.Min, d.Max, declaredValue[int](i))
		case *time.Duration:
			r.field = duration(time.Duration(d.Min), time.Duration(d.Max), declaredValue[time.Duration](i))
		default:
			switch value := declaredValue[string](i); d.Text {
			case filesystem.FilePath, filesystem.SecretFile:
				r.field = path(value)
			case filesystem.ServerURL:
				r.field, r.quiet = serverURL(value), true
			default:
				r.field = text(value)
			}
		}
		rows = append(rows, r)
	}
	return rows
}

// shortDurations describes the declared durations that are shorter than another one allows.
func (s *Settings) shortDurations() (problems []string) {
	all := s.declared()
	for _, d := range all {
		i := slices.IndexFunc(all, func(o filesystem.Setting) bool { return o.Key == d.AtLeast })
		if i < 0 {
			continue
		}
		if least, own := *all[i].Value.(*time.Duration), *d.Value.(*time.Duration); own < least {
			problems = append(problems, fmt.Sprintf("%s is %s (%s) and %s %s (%s): the %s must be at least the %s",
				d.AtLeast, formatDuration(least), s.source(d.AtLeast), d.Key, formatDuration(own), s.source(d.Key), inWords(d.Key), inWords(d.AtLeast)))
		}
	}
	return problems
}

// inWords turns the last part of a key into words.
func inWords(key string) string {
	return strings.ReplaceAll(key[strings.LastIndexByte(key, '.')+1:], "-", " ")
}

// secretFile is a setting that names a file with a secret.
type secretFile struct{ key, path string }

func (s *Settings) declaredSecretFiles() (all []secretFile) {
	for _, d := range s.declared() {
		if d.Text == filesystem.SecretFile {
			all = append(all, secretFile{d.Key, *d.Value.(*string)})
		}
	}
	return all
}
