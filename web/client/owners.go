package client

import (
	"context"
	"fmt"
	"net/http"

	"github.com/weirstream/weir/web"
)

// Owners lists the owners of the jobs that have not ended, and of the objects of the catalog.
func (c *Client) Owners(ctx context.Context) ([]web.Owned, error) {
	list, err := get[web.OwnedList](ctx, c, root+"/owners", nil)
	if StatusOf(err) == http.StatusNotFound {
		err = fmt.Errorf("a node of release 0.5 or earlier cannot list or change owners: upgrade all nodes first (%w)", err)
	}
	return list.Objects, err
}

// TransferOwner gives a job or an object to another owner, and returns all that it has transferred.
func (c *Client) TransferOwner(ctx context.Context, t web.Transfer) ([]web.Owned, error) {
	list, err := Call[web.OwnedList](ctx, c, Request{Method: "POST", Path: root + "/owners", Body: t, Repeatable: true})
	return list.Objects, err
}
