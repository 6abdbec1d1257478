package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// exportKerberos puts the Kerberos settings into the environment. Connectors read them there, in this process and in its workers.
func (p *process) exportKerberos() error {
	if p.set.Principal != "" {
		if p.set.Keytab == "" {
			return errors.New("security.kerberos.login.principal needs security.kerberos.login.keytab")
		}
		if err := os.Setenv("WEIR_SECURITY_KERBEROS_LOGIN_PRINCIPAL", p.set.Principal); err != nil {
			return err
		}
	}
	for _, f := range []struct{ key, path, variable string }{
		{"security.kerberos.login.keytab", p.set.Keytab, "WEIR_SECURITY_KERBEROS_LOGIN_KEYTAB"},
		{"security.kerberos.krb5-conf.path", p.set.KerberosConfig, "KRB5_CONFIG"},
	} {
		if f.path == "" {
			continue
		}
		path, err := filepath.Abs(f.path)
		if err == nil {
			_, err = os.ReadFile(path)
		}
		if err == nil {
			err = os.Setenv(f.variable, path)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.key, err)
		}
	}
	return nil
}
