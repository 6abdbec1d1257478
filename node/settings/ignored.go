package settings

import (
	"slices"
	"strings"
)

// WhyIgnored returns the reason why a key that is no setting of Weir has no effect in a SQL session.
func WhyIgnored(key string) string {
	switch reason := reasonOf(key); {
	case !isFlinkKey(key):
		return notFlinks
	case reason == forSQL, reason == forJobs:
		return noEquivalent
	default:
		return reason
	}
}

// Variables returns the names of the settings' variables in an environment, which has the form of os.Environ.
func Variables(env []string) (names []string) {
	keys := Keys()
	for _, pair := range env {
		name, _, _ := strings.Cut(pair, "=")
		if name == configEnv || slices.ContainsFunc(keys, func(k Key) bool { return k.Env == name }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
