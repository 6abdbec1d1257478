package registry

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/internal/secret"
)

// ArgumentError reports an invalid job name or parameter, together with the valid alternatives.
type ArgumentError struct{ text string }

func wrong(format string, args ...any) error { return &ArgumentError{fmt.Sprintf(format, args...)} }

// Error implements error.
func (e *ArgumentError) Error() string { return e.text }

// Find returns the job with the given name.
func Find(jobs []Job, name string) (Job, error) {
	var names []string
	for _, j := range jobs {
		if j.Name == name {
			return j, nil
		}
		names = append(names, j.Name)
	}
	return Job{}, wrong("unknown job %q%s; node jobs lists them", name, nearest.Hint(name, names, ""))
}

// Values returns the parameters of a run: those given as name=value, and the defaults of the rest. Unknown parameters
// are an error. Secret values are redacted from this process's logs and errors from then on.
func (j Job) Values(given []string) (map[string]string, error) {
	p := map[string]string{}
	var names []string
	for _, d := range j.Params {
		p[d.Name] = d.Default
		names = append(names, d.Name)
	}
	for _, g := range given {
		k, v, ok := strings.Cut(g, "=")
		if !ok {
			return nil, wrong("--param %s: write it as name=value", g)
		}
		if !slices.Contains(names, k) && !slices.Contains(j.unlisted, k) {
			has := "it has none"
			if len(names) > 0 {
				has = "it has " + strings.Join(names, ", ")
			}
			return nil, wrong("job %s has no parameter %q%s; %s", j.Name, k, nearest.Hint(k, names, ""), has)
		}
		p[k] = v
	}
	for k, v := range p {
		secret.Learn(k, v)
	}
	return p, nil
}
