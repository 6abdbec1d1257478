package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// javaOptions make the JVMs of all nodes start quickly on one machine.
const javaOptions = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m"

// submitJar starts the job of the round as the class Ledger of Options.Jar, which writes the same entries.
func (r *Run) submitJar(ctx context.Context, from string, parallelism int) (id string, err error) {
	c, events, settings := r.config(), filepath.Join(r.options.Dir, "events"), r.jobSettings()
	if err := os.WriteFile(events, ledger.Encoded(c), 0o644); err != nil {
		return "", err
	}
	settings["env.java.opts.all"] = javaOptions
	job, err := jars.Program{
		Jar: r.options.Jar, Class: "Ledger", Arguments: []string{events, fmt.Sprint(c.Rate), fmt.Sprint(c.Keys), c.Output},
		Parallelism: parallelism, Settings: settings, Dir: r.options.Dir,
	}.Plan(ctx)
	if err != nil {
		return "", err
	}
	s := web.Submission{
		Program: registry.Jar, Params: registry.JarParams(job), Parallelism: parallelism, Settings: job.Settings, FromSavepoint: from,
		Detached: true, Key: client.NewKey(),
	}
	for try := uint64(0); ; try++ { // the key keeps the job from starting twice
		err = r.cluster.ask(try, func(cl *client.Client) (err error) {
			if err = uploadFiles(ctx, cl, job.Files); err == nil {
				id, err = cl.Submit(ctx, s)
			}
			return err
		})
		if err == nil {
			r.report.know(id)
			return id, nil
		}
		if ctx.Err() != nil || client.StatusOf(err) == http.StatusBadRequest {
			return "", err
		}
		pause(ctx, poll*5)
	}
}

func uploadFiles(ctx context.Context, cl *client.Client, files []jars.File) error {
	for _, f := range files {
		in, err := os.Open(f.Path)
		if err != nil {
			return err
		}
		if err := errors.Join(cl.UploadFile(ctx, f.Digest, in, f.Size), in.Close()); err != nil {
			return err
		}
	}
	return nil
}
