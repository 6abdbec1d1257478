package hdfs

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"

	dfs "github.com/colinmarc/hdfs/v2"

	"github.com/weirstream/weir/internal/krblogin"
)

// login puts the credentials into c: a delegation token if there is one, else Kerberos if the cluster uses it, else a user name.
func (o Options) login(c *dfs.ClientOptions) (err error) {
	if file := os.Getenv("HADOOP_TOKEN_FILE_LOCATION"); file != "" && c.KerberosClient != nil && o.Keytab == "" {
		if c.Token, err = dfs.LoadDelegationTokenFile(file); err != nil {
			return fmt.Errorf("HADOOP_TOKEN_FILE_LOCATION: %w", err)
		}
		return nil
	}
	if c.KerberosClient != nil {
		if c.KerberosServicePrincipleName == "" {
			return errors.New("the cluster uses Kerberos, and hdfs-site.xml lacks dfs.namenode.kerberos.principal")
		}
		if c.KerberosClient, err = (krblogin.Login{Keytab: o.Keytab, Principal: o.Principal}).OrDefault().Client(); err != nil {
			return fmt.Errorf("cannot log in with Kerberos: %w", err)
		}
		return nil
	}
	if c.User = cmp.Or(o.User, os.Getenv("HADOOP_USER_NAME")); c.User != "" {
		return nil
	}
	current, err := user.Current()
	if err != nil {
		return fmt.Errorf("set HADOOP_USER_NAME: %w", err)
	}
	c.User = current.Username
	return nil
}
