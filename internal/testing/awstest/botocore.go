package awstest

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Signed is a request as a server has received it. Headers has only those that are signed.
type Signed struct {
	Method, URL, Body     string
	Headers               map[string]string
	Service, Region, Time string
	Signature             string
}

const signatures = `
import json, sys
from botocore import auth, awsrequest, credentials
for r in json.load(sys.stdin):
    request = awsrequest.AWSRequest(r["Method"], r["URL"], r["Headers"], r["Body"].encode())
    request.context["timestamp"] = r["Time"]
    signer = auth.SigV4Auth(credentials.Credentials("", sys.argv[1]), r["Service"], r["Region"])
    if "X-Amz-Content-Sha256" in request.headers:
        request.headers.replace_header("X-Amz-Content-Sha256", signer.payload(request))
    print(signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request))
`

// Verify fails the test unless botocore computes the same signatures from Secret. It skips the test if botocore is not installed.
func Verify(t testing.TB, requests ...Signed) {
	t.Helper()
	dir := os.Getenv("WEIR_TEST_ICEBERG")
	if dir == "" {
		t.Skip("make test-all checks the signatures with botocore")
	}
	input, err := json.Marshal(requests)
	if err != nil {
		t.Fatal(err)
	}
	python := exec.CommandContext(t.Context(), dir+"/python/bin/python3", "-c", signatures, Secret)
	python.Stdin = bytes.NewReader(input)
	out, err := python.CombinedOutput()
	want := strings.Fields(string(out))
	if err != nil || len(want) != len(requests) {
		t.Fatalf("botocore: %v\n%s", err, out)
	}
	for i, r := range requests {
		if r.Signature != want[i] {
			t.Errorf("botocore has the signature %s for %+v", want[i], r)
		}
	}
}
