package gcs_test

import (
	"fmt"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/gcs"
)

func ExampleConfigure() {
	gcs.Configure(gcs.Options{CredentialsFile: "/etc/weir/google.json"})
	_, err := filesystem.For("gs://my_bucket/landing") // it makes no request
	fmt.Println(err)
	// Output: <nil>
}
