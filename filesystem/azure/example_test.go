package azure_test

import (
	"fmt"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/azure"
)

func ExampleConfigure() {
	azure.Configure(azure.Options{Account: "sales", SAS: "sv=2024-11-04&sr=c&sp=rl&sig=example"})
	_, err := filesystem.For("abfss://landing@sales.dfs.core.windows.net/orders") // it makes no request
	fmt.Println(err)
	// Output: <nil>
}
