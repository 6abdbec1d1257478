package tablebridge

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/weirstream/weir/internal/subprocess"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/sql/session"
)

// idleTime is how long the JVM of a session waits for another question. Nothing tells it that the session has ended.
const idleTime = 30 * time.Second

// jvmSettings returns the keys of the settings by which JVMs are started.
func jvmSettings() []string {
	return append([]string{"weir.jar.flink-version", "env.java.opts.client"}, subprocess.JavaSettings()...)
}

// ownJVM answers the questions of a session that belongs to no Java program (I2).
type ownJVM struct {
	progress io.Writer
	dialog   *jars.Dialog
	launch   string // the jars and settings that it was started with
	stop     context.CancelFunc
	idle     *time.Timer // calls stop
}

// acquire starts the JVM, unless it is running with these jars. release must follow, unless it fails.
func (o *ownJVM) acquire(paths []string, settings session.Settings) (_ *jars.Dialog, err error) {
	launch := fmt.Sprintf("%q", paths)
	for _, key := range jvmSettings() {
		launch += "\n" + settings[key]
	}
	if o.idle != nil && o.idle.Stop() {
		if launch == o.launch {
			return o.dialog, nil
		}
		o.stop()
	}
	ctx, stop := context.WithCancel(context.Background())
	if o.dialog, err = jars.StartDialog(ctx, paths, settings, o.progress); err != nil {
		stop()
	}
	o.launch, o.stop = launch, stop
	return o.dialog, err
}

func (o *ownJVM) release(broken bool) {
	if broken {
		o.stop()
	} else {
		o.idle = time.AfterFunc(idleTime, o.stop)
	}
}
