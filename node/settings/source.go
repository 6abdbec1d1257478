package settings

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/cores"
	"github.com/weirstream/weir/internal/jobconfig"
)

// envPrefix is what environment variables of Weir begin with; configEnv is the one that names the YAML file.
const (
	envPrefix = "WEIR_"
	configEnv = "WEIR_CONFIG"
)

// notSettings are variables, and beginnings of variables that end in "_", that are for commands and tests.
var notSettings = []string{configEnv, "WEIR_NODE", "WEIR_ENGINE", "WEIR_EXECUTABLE", "WEIR_TEST_", "WEIR_S3_SERVER"}

// Kubernetes makes variables in every container for each service, here for those whose names begin with "weir": some are
// known by their names, and one by its value.
var (
	kubernetesName  = regexp.MustCompile(`^WEIR_([A-Z0-9_]+_)?(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`)
	kubernetesValue = regexp.MustCompile(`^(tcp|udp|sctp)://`)
)

func ofKubernetes(name, value string) bool {
	return kubernetesName.MatchString(name) || strings.HasSuffix(name, "_PORT") && kubernetesValue.MatchString(value)
}

// SourceKind is the kind of place that a value comes from.
type SourceKind uint8

// The source kinds, in increasing order of precedence.
const (
	FromDefault SourceKind = iota
	// Derived is a default that depends on something else.
	Derived
	FromFile
	FromEnv
	FromFlag
	// FromJob is for one job (ForJob).
	FromJob
	// FromCluster is a value of config set. It takes precedence over all but FromJob.
	FromCluster
)

func (k SourceKind) String() string {
	switch k {
	case FromDefault:
		return "default"
	case Derived:
		return "derived"
	case FromFile:
		return "file"
	case FromEnv:
		return "env"
	case FromFlag:
		return "flag"
	case FromJob:
		return "job"
	case FromCluster:
		return "cluster"
	}
	return fmt.Sprintf("SourceKind(%d)", uint8(k))
}

// Source is where a value comes from.
type Source struct {
	Kind SourceKind
	// Where is a file with a line, a variable, a flag, or what a value was derived from.
	Where string
}

func (s Source) String() string {
	switch s.Kind {
	case FromDefault:
		return "default"
	case Derived:
		return "default, from " + s.Where
	case FromEnv:
		return "environment variable " + s.Where
	case FromFlag:
		return "flag " + s.Where
	case FromJob:
		return "setting " + s.Where
	}
	return s.Where
}

// Flag is a flag of the command line that is short for a key.
type Flag struct {
	Name  string // as it was typed: --slots
	Key   string
	Value string
}

// Sources is what Read reads.
type Sources struct {
	// Config is the YAML file given with --config. If it is empty, WEIR_CONFIG is used, if set.
	Config string
	// Env is the environment, in the format of os.Environ.
	Env []string
	// Define holds the KEY=VALUE arguments of -D. The last value of a repeated key wins.
	Define []string
	// Flags are the flags that were given and are short for a key. They and Define may not contradict each other.
	Flags []Flag
	// Processors is the number of processors; 0 asks the runtime.
	Processors int
	// Addresses are the machine's addresses, such as 10.0.0.5/24; nil asks the system.
	Addresses []string
}

// given is a value that somebody gave.
type given struct {
	key, value string
	source     Source
}

// Read reads the settings of a process, derives defaults and validates the result. The error joins all problems found.
//
// A Flink file is translated only if it is not a valid Weir file, so a valid file never changes its meaning.
func Read(src Sources) (*Settings, error) {
	name, data, errs := src.file()
	later, more := src.overrides()
	errs = append(errs, more...)
	all, wrong := parseFile(name, data)
	s, err := defaults().read(&src, append(all, later...), append(wrong, errs...))
	if err == nil {
		return s, nil
	}
	all, isFlink, wrong := parseFlinkFile(name, data)
	if !isFlink || data == "" {
		return nil, err
	}
	addresses := machineAddresses
	if src.Addresses != nil {
		addresses = func() []string { return src.Addresses }
	}
	s = defaults()
	all, more = s.translate(all, later, addresses)
	return s.read(&src, append(all, later...), slices.Concat(wrong, more, errs))
}

// read sets what was given, of which the last counts. errs are the mistakes so far.
func (s *Settings) read(src *Sources, all []given, errs []error) (*Settings, error) {
	s.origin, s.given = *src, all
	for i, g := range all {
		if err := checkReference(g); err != nil {
			errs = append(errs, err)
			continue
		}
		r := rowOf(g.key)
		if r == nil {
			taken, err := s.takeReporter(g)
			if !taken {
				err = unknown(g)
			}
			if err != nil {
				errs = append(errs, err)
			}
			s.sources[g.key] = g.source
			continue
		}
		if slices.ContainsFunc(all[i+1:], func(later given) bool { return later.key == g.key }) {
			continue
		}
		s.sources[g.key] = g.source
		if err := s.assign(r, g); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) == 0 { // what is derived from a mistake is one too, and would only confuse
		processors := src.Processors
		if processors == 0 {
			processors = cores.Count()
		}
		errs = append(append(s.derive(processors), s.check()...), s.deriveReporters(envOf(src.Env))...)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	s.noteUnset()
	return s, nil
}

func (s *Settings) assign(r *row, g given) error {
	v := strings.TrimSpace(g.value)
	shown := fmt.Sprintf("%.100q", v)
	if r.quiet {
		shown = "its value"
	}
	switch {
	case v == "":
		return fmt.Errorf("%s has no value (%s): leave it out, or give %s", r.name, g.source, r.field.allowed)
	case len(v) > maxValue:
		return fmt.Errorf("%s has a value of %d bytes (%s), the limit is %d", r.name, len(v), g.source, maxValue)
	case r.field.set(s, v):
		if g.key == backendKey && strings.EqualFold(v, jobconfig.ForSt) && !s.isGiven(jobconfig.Incremental) {
			s.Checkpointing.Incremental, s.sources[jobconfig.Incremental] = true, g.source // as if given, so that it is printed too
		}
		return nil
	}
	hint := ""
	if g.source.Kind == FromEnv && ofKubernetes(g.source.Where, v) {
		hint = "; it looks like a variable that Kubernetes creates for a service: set enableServiceLinks to false"
	}
	return fmt.Errorf("%s: %s (%s) is invalid: it must be %s%s", r.name, shown, g.source, r.field.allowed, hint)
}

// source of a key.
func (s *Settings) source(key string) Source { return s.sources[key] }

// isGiven reports whether somebody gave a value for key.
func (s *Settings) isGiven(key string) bool { return s.sources[key].Kind > Derived }

// file reads the settings file. Without one, name and data are empty.
func (src *Sources) file() (name, data string, errs []error) {
	if name = firstOf(src.Config, envOf(src.Env)(configEnv)); name == "" {
		return "", "", nil
	}
	name = fileIn(name)
	b, err := readAll(name, maxFile)
	if err != nil {
		return name, "", []error{fmt.Errorf("settings file %s: %w", name, err)}
	}
	return name, string(b), nil
}

// overrides lists what variables and flags say, those that win last.
func (src *Sources) overrides() (all []given, errs []error) {
	all, errs = readEnv(slices.Sorted(slices.Values(src.Env)))
	fromFlags, more := src.readFlags()
	return append(all, fromFlags...), append(errs, more...)
}

func readEnv(env []string) (all []given, errs []error) {
	byName := map[string]string{}
	var names []string
	for _, r := range rows() {
		n := envName(r.name)
		byName[n] = r.name
		names = append(names, n)
	}
	for _, e := range env {
		name, value, _ := strings.Cut(e, "=")
		if !strings.HasPrefix(name, envPrefix) || slices.ContainsFunc(notSettings, func(n string) bool {
			return name == n || strings.HasSuffix(n, "_") && strings.HasPrefix(name, n)
		}) {
			continue
		}
		key, known := byName[name]
		switch {
		case known:
			all = append(all, given{key, value, Source{FromEnv, name}})
		case !ofKubernetes(name, value):
			errs = append(errs, unknownVariable(name, names))
		}
	}
	return all, errs
}

func (src *Sources) readFlags() (all []given, errs []error) {
	defined := map[string]string{}
	for _, d := range src.Define {
		key, value, ok := strings.Cut(d, "=")
		key = strings.TrimSpace(key)
		if !ok || key == "" {
			// what stands behind the key may be a secret
			errs = append(errs, fmt.Errorf("-D %.60s: write it as -D KEY=VALUE", d[:strings.IndexAny(d+" ", ":= ")]))
			continue
		}
		defined[key] = value
		all = append(all, given{key, value, Source{FromFlag, "-D " + key}})
	}
	for _, f := range src.Flags {
		if v, twice := defined[f.Key]; twice && strings.TrimSpace(v) != strings.TrimSpace(f.Value) {
			errs = append(errs, fmt.Errorf("%s and -D %s contradict each other: give one of them", f.Name, f.Key))
			continue
		}
		all = append(all, given{f.Key, f.Value, Source{FromFlag, f.Name}})
	}
	return all, errs
}
