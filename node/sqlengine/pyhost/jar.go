package pyhost

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/jars/tablebridge"
)

// ServeJar calls run, while program has an engine for its table environments. It calls configure at the first request.
// The end waits for local INSERTs.
func ServeJar(ctx context.Context, program *jars.Program, configure func() (Config, error), run func() error) error {
	var h *host
	stop := func() {}
	defer func() { stop() }()
	program.SQL = jars.NewDialog(func(text []byte) ([]byte, error) {
		if h == nil {
			cfg, err := configure()
			if err != nil {
				return nil, err
			}
			cfg.Session.Jars = tablebridge.InProgram(program.SQL)
			h, stop = newHost(ctx, cfg)
		}
		var req request
		if err := json.Unmarshal(text, &req); err != nil {
			return nil, err
		}
		return json.Marshal(h.answer(&req))
	})
	err := run()
	program.SQL.Close()
	for last := (reply{}); err == nil && h != nil && !last.Done; {
		if last = h.answer(&request{Op: "finish"}); last.Error != "" {
			err = errors.New(last.Error)
		}
	}
	return err
}
