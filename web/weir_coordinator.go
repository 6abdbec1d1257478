package web

import (
	"context"

	"github.com/weirstream/weir/security"
)

func init() {
	declare(route{
		method: post, path: "/weir/v1/jobs/{jobid}/coordinator", leader: true, answer: postCoordinator, needs: onJob(security.State),
		in: CoordinatorMessage{}, out: CoordinatorMessage{},
		doc: "Fetches accumulators or collected records for the program of a jar. The messages are private to the command run.",
	})
}

// CoordinatorAsker is a Cluster that passes requests to the coordinators of its jobs.
type CoordinatorAsker interface {
	AskCoordinator(ctx context.Context, job string, request []byte) ([]byte, error)
}

var optionalCoordinatorAsker = declareOptional[CoordinatorAsker]("this node runs no jars")

// CoordinatorMessage is a request to a job's coordinator, or its response.
type CoordinatorMessage struct {
	Data []byte `json:"data,omitempty"`
}

func postCoordinator(r *request) (reply, error) {
	c, err := optionalCoordinatorAsker.require(r)
	if err != nil {
		return reply{}, err
	}
	var m CoordinatorMessage
	if err := r.decode(&m, true); err != nil {
		return reply{}, err
	}
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	if m.Data, err = c.AskCoordinator(r.Context(), id, m.Data); err != nil {
		return reply{}, err
	}
	return ok(m)
}
