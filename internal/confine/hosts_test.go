package confine

import (
	"errors"
	"net/url"
	"testing"
)

// CheckHost compares text, so this test makes no connection.
func TestHosts(t *testing.T) {
	defer Install(&Rules{Hosts: []string{"API.test:443", "*.shop.test", "[::1]:81", "none"}})()
	for address, allowed := range map[string]bool{
		"https://api.TEST/x": true, "http://api.test:443": true, "http://a.b.shop.test:9": true, "http://[::1]:81": true,
		"http://api.test": false, "https://shop.test": false, "https://myshop.test": false, "https://api.test.other.test": false,
		"https://api.test@other.test": false, "http://[::1]": false, "http://[::1%25.shop.test]": false, "http://none": false,
	} {
		u, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		if err := CheckHost(u); errors.Is(err, ErrDenied) == allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}
