package azure

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/internal/objects"
)

func init() {
	for _, s := range []filesystem.Scheme{
		{Name: "abfss", Aliases: []string{"abfs"}, Example: "abfss://container@account.dfs.core.windows.net/path",
			Description: "Azure Data Lake Storage."},
		{Name: "wasbs", Aliases: []string{"wasb"}, Example: "wasbs://container@account.blob.core.windows.net/path",
			Description: "Azure Blob Storage."},
	} {
		s.Open = func(at string) (filesystem.FS, error) { root, _ := filesystem.SplitURL(at); return open(root) }
		s.Connect = func(at string, _ any) (filesystem.FS, error) { return open(at) }
		filesystem.Register(s)
	}
}

// Options say how a storage account is reached. Without a Key or a SAS, DefaultAzureCredential applies: a service principal in the
// environment, a workload identity, a managed identity, or the login of Azure's command line.
type Options struct {
	// Account is the name of the storage account.
	Account string
	// Key is its shared key, and SAS a shared access signature. At most one may be set.
	Key, SAS string
	// Anonymous sends no credentials, for public containers.
	Anonymous bool
	// Endpoint is the URL of the account's Blob service. The default follows from the URL of a file.
	Endpoint string
	// RetryTimeout is how long a request is retried; 0 means one minute.
	RetryTimeout time.Duration
}

// shared has the options and the connections of this process.
var shared = struct {
	// Guards the maps: subtasks of all jobs open files.
	sync.Mutex
	options    map[string]Options // by account
	containers map[string]*store  // by the authority of their URLs
}{options: map[string]Options{}, containers: map[string]*store{}}

// Configure sets the options of one account for this process. Call it before a job starts. For other accounts the environment applies:
// AZURE_STORAGE_CONNECTION_STRING, or AZURE_STORAGE_ACCOUNT with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
func Configure(o Options) {
	shared.Lock()
	defer shared.Unlock()
	shared.options[o.Account] = o
	clear(shared.containers)
}

// fromEnvironment returns the options of an account. The secrets of one account are never sent to another.
func fromEnvironment(account string) (Options, error) {
	parts := map[string]string{}
	for part := range strings.SplitSeq(os.Getenv("AZURE_STORAGE_CONNECTION_STRING"), ";") {
		key, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		parts[strings.ToLower(key)] = value
	}
	o := Options{Account: parts["accountname"], Key: parts["accountkey"], SAS: parts["sharedaccesssignature"], Endpoint: parts["blobendpoint"]}
	if u, err := url.Parse(o.Endpoint); err == nil && o.Account == "" { // a string with a SAS has only the endpoint
		o.Account, _, _ = strings.Cut(u.Host, ".")
	}
	if o.Account == account {
		return o, nil
	}
	o = Options{Account: os.Getenv("AZURE_STORAGE_ACCOUNT"), Key: os.Getenv("AZURE_STORAGE_KEY"), SAS: os.Getenv("AZURE_STORAGE_SAS_TOKEN")}
	switch {
	case o.Account == account:
		return o, nil
	case o.Account == "" && o.Key+o.SAS != "":
		return o, errors.New("AZURE_STORAGE_KEY and AZURE_STORAGE_SAS_TOKEN need AZURE_STORAGE_ACCOUNT, which says where they may be sent")
	}
	return Options{Account: account}, nil
}

// authority accepts only Azure's own hosts, because they get the node's credentials.
var authority = regexp.MustCompile(
	`^([a-z0-9$][a-z0-9-]{2,62})@([a-z0-9]{3,24})\.(?:dfs|blob)\.(core\.(?:windows\.net|chinacloudapi\.cn|usgovcloudapi\.net))$`)

func open(at string) (filesystem.FS, error) {
	root, _ := filesystem.SplitURL(at)
	scheme, host, _ := strings.Cut(root, "://")
	m := authority.FindStringSubmatch(host)
	if m == nil { // it is not printed: it may have a password
		return nil, fmt.Errorf("azure: a URL must be like %s://container@account.dfs.core.windows.net/path", scheme)
	}
	shared.Lock()
	defer shared.Unlock()
	s := shared.containers[host]
	if s == nil {
		var err error
		o, configured := shared.options[m[2]]
		if !configured {
			o, err = fromEnvironment(m[2])
		}
		if err == nil {
			o.Endpoint = cmp.Or(o.Endpoint, "https://"+m[2]+".blob."+m[3])
			s, err = connect(o, m[1])
		}
		if err != nil {
			return nil, fmt.Errorf("azure: account %s: %w", m[2], err)
		}
		shared.containers[host] = s
	}
	return objects.New(s, at, s.retryTimeout), nil
}

// connect makes no request.
func connect(o Options, name string) (*store, error) {
	if u, err := url.Parse(o.Endpoint); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" {
		return nil, errors.New("the endpoint must be a URL such as https://account.blob.core.windows.net, without a query")
	}
	s, address := &store{retryTimeout: o.RetryTimeout}, strings.TrimSuffix(o.Endpoint, "/")+"/"+name
	options := &container.ClientOptions{ClientOptions: azcore.ClientOptions{
		Transport: objects.NewHTTPClient(), Retry: policy.RetryOptions{MaxRetries: -1}, // package objects retries
	}}
	var err error
	switch {
	case o.Key != "" && o.SAS != "":
		return nil, errors.New("a key and a shared access signature exclude each other: set one of them")
	case o.Key != "":
		key, invalid := container.NewSharedKeyCredential(o.Account, o.Key)
		if invalid != nil {
			return nil, errors.New("the key is not Base64")
		}
		s.client, err = container.NewClientWithSharedKeyCredential(address, key, options)
	case o.SAS != "":
		query, invalid := url.ParseQuery(strings.TrimPrefix(strings.TrimSpace(o.SAS), "?"))
		if invalid != nil || !query.Has("sig") {
			return nil, errors.New("the shared access signature is not a query with the parameter sig")
		}
		s.client, err = container.NewClientWithNoCredential(address+"?"+query.Encode(), options)
	case o.Anonymous:
		s.client, err = container.NewClientWithNoCredential(address, options)
	default:
		var chain *azidentity.DefaultAzureCredential
		if chain, err = azidentity.NewDefaultAzureCredential(nil); err == nil {
			s.client, err = container.NewClient(address, chain, options)
		}
	}
	return s, err
}
