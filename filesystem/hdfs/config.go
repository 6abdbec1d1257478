package hdfs

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/colinmarc/hdfs/v2/hadoopconf"
)

// DefaultGiveUp covers a NameNode failover.
const DefaultGiveUp = time.Minute

const defaultPort = "8020"

// Options say how a cluster is reached. The zero value reads everything from the environment, as Hadoop's own tools do.
type Options struct {
	// ConfDir holds core-site.xml and hdfs-site.xml. The default is HADOOP_CONF_DIR, HADOOP_HOME/etc/hadoop or /etc/hadoop/conf.
	ConfDir string
	// Properties override those of the files.
	Properties map[string]string
	// User is the user under simple authentication. The default is HADOOP_USER_NAME, or the user of the process.
	User string
	// Keytab is for a cluster with Kerberos. The default is the node's security.kerberos.login.keytab, then
	// KRB5_CLIENT_KTNAME, and then the ticket cache of kinit.
	Keytab string
	// Principal selects an entry of the keytab. The default is the first one.
	Principal string
	// GiveUp is how long a call is retried while the cluster is unavailable; DefaultGiveUp for 0.
	GiveUp time.Duration
}

// config is what Hadoop's configuration says about one cluster.
type config struct {
	properties hadoopconf.HadoopConf
	nameNodes  []string
	// replication and blockSize are 0 where the NameNode's defaults apply.
	replication int
	blockSize   int64
	umask       fs.FileMode
}

// load reads the configuration for the authority of a URL: a nameservice, HOST[:PORT], or "" for fs.defaultFS.
func (o Options) load(authority string) (c config, err error) {
	var files hadoopconf.HadoopConf
	if dir := cmp.Or(o.ConfDir, os.Getenv("HADOOP_CONF_DIR")); dir == "" {
		files, err = hadoopconf.LoadFromEnvironment()
	} else if _, err = os.Stat(dir); err == nil {
		files, err = hadoopconf.Load(dir)
	}
	if err != nil {
		return c, fmt.Errorf("hdfs: cannot read Hadoop's configuration: %w", err)
	}
	raw := map[string]string{}
	for key, value := range files {
		raw[strings.TrimSpace(key)] = value
	}
	maps.Copy(raw, o.Properties)
	c.properties = hadoopconf.HadoopConf{}
	for key, value := range raw {
		c.properties[key] = expand(value, raw)
	}
	if c.nameNodes, err = nameNodes(c.properties, authority); err != nil {
		return c, err
	}
	return c, c.parseFileSettings()
}

var variable = regexp.MustCompile(`\$\{[^${}\s]+\}`)

// maxExpansions is Hadoop's limit on nested variables.
const maxExpansions = 20

// expand replaces ${property}, ${env.NAME} and ${env.NAME:-default}. Unknown variables stay.
func expand(value string, properties map[string]string) string {
	for i, before := 0, ""; i < maxExpansions && value != before && len(value) < 1<<16; i++ {
		before = value
		value = variable.ReplaceAllStringFunc(value, func(whole string) string {
			name := whole[2 : len(whole)-1]
			if env, ok := strings.CutPrefix(name, "env."); ok {
				env, fallback, _ := strings.Cut(env, ":-")
				return cmp.Or(os.Getenv(env), fallback, whole)
			}
			return cmp.Or(strings.TrimSpace(properties[name]), whole)
		})
	}
	return strings.TrimSpace(value)
}

func nameNodes(p hadoopconf.HadoopConf, authority string) ([]string, error) {
	if authority == "" {
		defaultFS := cmp.Or(p["fs.defaultFS"], p["fs.default.name"])
		rest, ok := strings.CutPrefix(defaultFS, scheme)
		if authority, _, _ = strings.Cut(rest, "/"); !ok || authority == "" {
			return nil, fmt.Errorf("hdfs: the URL has no host, and fs.defaultFS is %q: write hdfs://HOST:PORT/path, or set HADOOP_CONF_DIR",
				defaultFS)
		}
	}
	// Hadoop looks a nameservice up by the host alone, and ignores a port after it.
	service := authority
	if host, _, err := net.SplitHostPort(authority); err == nil {
		service = host
	}
	addresses := p.NamenodesForNameservice(service)
	if addresses == nil {
		if _, ha := p["dfs.ha.namenodes."+service]; ha {
			return nil, fmt.Errorf("hdfs: nameservice %s needs an entry in dfs.nameservices and dfs.namenode.rpc-address.%[1]s.*", service)
		}
		addresses = []string{authority}
	}
	for i, a := range addresses {
		if _, _, err := net.SplitHostPort(a); err != nil {
			addresses[i] = net.JoinHostPort(strings.Trim(a, "[]"), defaultPort)
		}
	}
	return addresses, nil
}

func (c *config) parseFileSettings() (err error) {
	invalid := func(key, want string) error {
		return fmt.Errorf("hdfs: cannot parse %s = %q as %s", key, c.properties[key], want)
	}
	if text := c.properties["dfs.replication"]; text != "" {
		if c.replication, err = strconv.Atoi(text); err != nil || c.replication < 1 {
			return invalid("dfs.replication", "a positive integer")
		}
	}
	if text := strings.ToLower(c.properties["dfs.blocksize"]); text != "" {
		unit := strings.IndexByte("kmgt", text[len(text)-1]) + 1
		n, err := strconv.ParseInt(text[:len(text)-min(unit, 1)], 10, 64-10*unit)
		if err != nil || n < 1 {
			return invalid("dfs.blocksize", "a size such as 128m")
		}
		c.blockSize = n << (10 * unit)
	}
	umask, err := strconv.ParseUint(cmp.Or(c.properties["fs.permissions.umask-mode"], "022"), 8, 9)
	if err != nil {
		return invalid("fs.permissions.umask-mode", "an octal mask such as 022")
	}
	c.umask = fs.FileMode(umask)
	return nil
}
