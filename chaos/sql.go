package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// answered is a statement that is appended to each script. Its row proves that the response is complete: a node that shuts down can end
// its response early, and without an error.
const answered = "; SHOW CURRENT DATABASE"

// sql runs one statement in a session of any node, so a fault of that node is also the loss of the client. It returns the rows, with ""
// for NULL. After an error the statement may still have taken effect.
func (c *Cluster) sql(ctx context.Context, statement string) ([][]string, error) {
	config := c.login
	config.Addresses, config.Timeout = c.answering(rand.Uint64()), jobLimit
	if len(config.Addresses) == 0 {
		return nil, errors.New("no node can answer now")
	}
	cl, err := client.New(config)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	request := client.Request{Method: "POST", Path: "/weir/v1/sql", Body: map[string]string{"script": statement + answered}}
	body, err := client.Call[[]byte](ctx, cl, request)
	if err != nil {
		return nil, err
	}
	return rowsOf(body)
}

// rowsOf decodes a response, and removes the row of answered.
func rowsOf(body []byte) (rows [][]string, _ error) {
	for line := range bytes.Lines(body) {
		var m web.SQLMessage
		if err := json.Unmarshal(line, &m); err != nil {
			return nil, err
		}
		if m.Error != "" {
			return nil, errors.New(m.Error)
		}
		for _, r := range m.Rows {
			row := make([]string, len(r.Values))
			for i, v := range r.Values {
				if v != nil {
					row[i] = *v
				}
			}
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 || rows[len(rows)-1][0] != "default_database" {
		return nil, errors.New("the response has ended early")
	}
	return rows[:len(rows)-1], nil
}
