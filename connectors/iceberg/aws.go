package iceberg

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/awslogin"
	"github.com/weirstream/weir/timeservice"
)

const (
	rolePrefix     = "client.assume-role."
	machineRoleKey = "client.machine-role"
	// STS takes sessions of these lengths.
	minSession, maxSession = 15 * time.Minute, 12 * time.Hour
)

func isTrue(value string) bool { return strings.EqualFold(value, "true") }

// loginOf reads the login to a service. prefix is that of its properties, such as "glue.".
func loginOf(p map[string]string, prefix string) awslogin.Login {
	seconds, _ := strconv.ParseInt(p[rolePrefix+"timeout-sec"], 10, 32) // checkAWS reports a bad one
	return awslogin.Login{
		AccessKey: p[prefix+"access-key-id"], SecretKey: p[prefix+"secret-access-key"], SessionToken: p[prefix+"session-token"],
		MachineRole: isTrue(p[machineRoleKey]) || prefix == "glue." && isTrue(p["glue.machine-role"]),
		Role: awslogin.Role{
			ARN: p[rolePrefix+"arn"], SessionName: p[rolePrefix+"session-name"], ExternalID: p[rolePrefix+"external-id"],
			Duration: time.Duration(seconds) * time.Second,
		},
	}
}

// regionOf returns the region of a service, whose own property is key.
func regionOf(p map[string]string, key string) string {
	return cmp.Or(p[key], p[rolePrefix+"region"], p["client.region"])
}

func (c Catalog) signs() bool {
	return isTrue(c.Properties["rest.sigv4-enabled"]) || strings.EqualFold(c.Properties["rest.auth.type"], "sigv4")
}

func (c Catalog) signingName() string {
	return cmp.Or(c.Properties["rest.signing-name"], "execute-api")
}

// checkAWS reports mistakes in the role and in the signing of requests.
func (c Catalog) checkAWS() error {
	switch login := loginOf(c.Properties, "rest."); {
	case login.Role.ARN == "" && login.Role != awslogin.Role{}:
		return errors.New("'" + rolePrefix + "arn' is missing")
	case c.Properties[rolePrefix+"timeout-sec"] != "" && (login.Role.Duration < minSession || login.Role.Duration > maxSession):
		return fmt.Errorf("'%stimeout-sec' takes an integer from %.0f to %.0f", rolePrefix, minSession.Seconds(), maxSession.Seconds())
	case !c.signs():
		return nil
	case c.Type != "" || c.URI == "":
		return errors.New("'rest.sigv4-enabled' applies only to a REST catalog")
	case (login.AccessKey == "") != (login.SecretKey == ""):
		return errors.New("'rest.access-key-id' and 'rest.secret-access-key' belong together: give both or none")
	}
	return nil
}

// mayUseNodeLogin reports whether a request may be signed with the node's credentials: it must go to a catalog service of AWS, or to
// the server that the node's environment names. Others would get the node's session token.
func mayUseNodeLogin(service string, to *url.URL) bool {
	if !slices.Contains([]string{"glue", "s3tables", "execute-api"}, service) {
		return false
	}
	own := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_"+strings.ToUpper(strings.ReplaceAll(service, "-", "_"))), os.Getenv("AWS_ENDPOINT_URL"))
	if strings.HasPrefix(own+"/", to.Scheme+"://"+to.Host+"/") {
		return true
	}
	inDomain := func(domain string) bool { return strings.HasSuffix(to.Hostname(), domain) }
	return to.Scheme == "https" && slices.ContainsFunc([]string{".amazonaws.com", ".amazonaws.com.cn", ".api.aws"}, inDomain)
}

// sign adds a signature to a request that has all its other headers.
func (r *rest) sign(request *http.Request, body []byte) (err error) {
	login := loginOf(r.Properties, "rest.")
	if login.AccessKey == "" && !mayUseNodeLogin(r.signingName(), request.URL) {
		return permanentf("%s is not sent the node's own credentials: set 'rest.access-key-id' and 'rest.secret-access-key', or give the "+
			"nodes its URL in AWS_ENDPOINT_URL_GLUE, AWS_ENDPOINT_URL_S3TABLES or AWS_ENDPOINT_URL_EXECUTE_API", request.URL.Host)
	}
	if r.signer == nil {
		r.signer, err = login.Signer(r.signingName(), regionOf(r.Properties, "rest.signing-region"))
		if errors.Is(err, awslogin.ErrNoRegion) {
			return permanentf("%w: set 'rest.signing-region' or AWS_REGION", err)
		} else if err != nil {
			return connectors.Permanent(err)
		}
	}
	if bearer := request.Header.Get("Authorization"); bearer != "" { // as Iceberg's Java client does
		request.Header.Set("Original-Authorization", bearer)
	}
	if err := r.signer.Sign(request, body, timeservice.Wall{}.Now().Std()); err != nil {
		return fmt.Errorf("no credentials for the catalog; set 'rest.access-key-id', AWS's variables or '%s': %w", machineRoleKey, err)
	}
	return nil
}
