package settings

import (
	"fmt"
	"strings"
	"testing"
)

func TestSecretTurnsEverythingOn(t *testing.T) {
	open := []string{"weir.secret.file=/no/secret", "weir.bind-host=10.0.0.1"}
	own := []string{"weir.tls.cert.file=/no/c", "weir.tls.key.file=/no/k", "weir.tls.ca.file=/no/ca"}
	for _, c := range []struct {
		define       []string
		rest, mutual bool
		warning      string
	}{
		{nil, true, false, ""},
		{[]string{"security.ssl.internal.enabled=true", "security.ssl.rest.enabled=true"}, true, false, ""},
		{[]string{"security.ssl.rest.authentication-enabled=true"}, true, true, ""},
		{[]string{"security.ssl.rest.enabled=false"}, false, false, "its token can be intercepted"},
		{own, true, true, ""},
	} {
		s, err := Read(Sources{Define: append(c.define, open...)})
		if err != nil {
			t.Fatal(c.define, err)
		}
		if !s.TLS.Internal || s.TLS.REST != c.rest || s.TLS.RESTMutual != c.mutual || !s.StrictSecrets {
			t.Errorf("%v: %+v, strict secrets %t", c.define, s.TLS, s.StrictSecrets)
		}
		if w := s.Warnings(); len(w) != min(1, len(c.warning)) || !strings.Contains(strings.Join(w, ""), c.warning) {
			t.Errorf("%v: warnings %q", c.define, w)
		}
	}
	_, err := Read(Sources{Define: append(open, "security.ssl.internal.enabled=false")})
	if !strings.Contains(fmt.Sprint(err), "would leave ports open despite weir.secret.file") {
		t.Errorf("a secret without internal TLS: %v", err)
	}
}

func TestWorkerPorts(t *testing.T) {
	read := func(v string) (*Settings, error) {
		return Read(Sources{Define: []string{"weir.worker.ports=" + v, "taskmanager.numberOfTaskSlots=2"}})
	}
	for v, want := range map[string]PortRange{"0": {}, "6200-6203": {6200, 6203}, "65000 - 65535": {65000, 65535}} {
		if s, err := read(v); err != nil || s.WorkerPorts != want || len(s.Warnings()) > 0 {
			t.Errorf("%s: %v", v, err)
		}
	}
	for _, v := range []string{"6200", "6200-6200", "6299-6200", "0-10", "65535-65536", "-1-5", "a-b", "6200,6201"} {
		if _, err := read(v); !strings.Contains(fmt.Sprint(err), "such as 6200-6299") {
			t.Errorf("%s: %v", v, err)
		}
	}
	if s, err := read("6200-6202"); err != nil || !strings.Contains(strings.Join(s.Warnings(), ""), "allow 2 ports per slot") {
		t.Errorf("no warning about a narrow range: %v", err)
	}
}

func TestSecretSettingsThatAreRefused(t *testing.T) {
	for define, want := range map[string]string{
		"weir.encryption.strict=true":    "needs weir.encryption.key.file",
		"weir.encryption.vault.key=weir": "MOUNT/NAME",
		"weir.tls.key.file=${env:KEY}":   "cannot refer to a secret",
		"weir.secret.file=${env:KEY":     "malformed reference",
		"weir.files.allowed=/data,out":   "absolute paths",
	} {
		if _, err := Read(Sources{Define: strings.Fields(define)}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", define, err)
		}
	}
}
