package web

import (
	_ "embed"
	"net/http"

	"github.com/weirstream/weir/security"
)

// openAPI is generated from the routes by make docs (I1).
//
//go:embed openapi.yaml
var openAPI []byte

const (
	get   = "GET"
	post  = "POST"
	patch = "PATCH"
	put   = "PUT"
	del   = "DELETE"
)

const vertexPath = "/jobs/{jobid}/vertices/{vertexid}"

// route declares one call of the API: how it is served, who may use it, and what openapi.yaml says about it.
type route struct {
	method, path string
	// leader routes are answered by the process that leads; others forward to it.
	leader bool
	// open routes need no token: probes have none.
	open bool
	// flink routes are served under / and /v1. declareFlink sets it.
	flink bool
	// needs returns the permission that a request needs. Without it, a GET needs View, on the job in its path or else on
	// the cluster, and any other method needs Administer.
	needs func(*request) security.Permission
	// polls reports whether a request is one that clients repeat all the time. If that is permitted, it is not audited, unless
	// the handler sets the action of its event again. It may be nil.
	polls func(*request) bool
	// brief reports whether a stream has only a line or two, and so does not count against maxStreams. It may be nil.
	brief func(*request) bool

	// Exactly one of answer, stream and upload is set. upload reads the body itself.
	answer func(*request) (reply, error)
	stream func(http.ResponseWriter, *request) error
	upload func(*Server, *http.Request) (reply, error)

	// doc says what the route does, and outDoc what the type of its response does not say.
	doc, outDoc string
	query       []param
	// in and out are values of the types of the request's and the response's JSON, or a media. in is nil without a body.
	in, out any
	// inRequired tells clients that the body cannot be left out.
	inRequired bool
	// status is that of success; 0 is 200.
	status int
}

// patterns are those the route is registered by.
func (t *route) patterns() []string {
	all := []string{t.method + " " + t.path}
	if t.flink {
		all = append(all, t.method+" /v1"+t.path)
	}
	return all
}

// routes are all calls of the API. Each file declares those of its handlers in its init function.
var routes []route

// declare adds routes of Weir's own.
func declare(more ...route) { routes = append(routes, more...) }

// declareFlink adds routes of Flink's REST API.
func declareFlink(more ...route) {
	for _, t := range more {
		t.flink = true
		declare(t)
	}
}

// media is the content type of a body that no Go type describes.
type media string

const (
	anyJSON    media = "application/json"
	textBody   media = "text/plain"
	binaryBody media = "application/octet-stream"
	jarForm    media = "multipart/form-data"
)

// param describes a parameter of a path or a query.
type param struct {
	name     string
	kind     string // string, integer or boolean
	required bool
	doc      string
}

// pathParams are the parameters that a route's path may have.
var pathParams = []param{
	{name: "change", kind: "string", doc: "The id of a change."},
	{name: "checkpointid", kind: "integer", doc: "A checkpoint of the job, from 1."},
	{name: "digest", kind: "string", doc: "The SHA-256 of a program's file, 64 lower-case hex digits."},
	{name: "file", kind: "string", doc: "A log file. The only one is node.log."},
	{name: "jarid", kind: "string", doc: "An executable: the id that GET /jars gives, or its digest."},
	{name: "job", kind: "string", doc: "The id of a job, which the cluster may have forgotten."},
	{name: "jobid", kind: "string", doc: "A job: its id, or the 32 hex digits derived from it."},
	{name: "member", kind: "string", doc: "The name of a member."},
	{name: "pid", kind: "string", doc: "A PID, address/name, its slashes escaped as %2F."},
	{name: "piece", kind: "integer", doc: "A piece of the file, from 0."},
	{name: "program", kind: "string", doc: "The name of a job in the binary."},
	{name: "rescaleuuid", kind: "string", doc: "The rescaleUuid of a rescale in the history."},
	{name: "source", kind: "string", doc: "A table of a pipeline's source, such as public.orders."},
	{name: "subtaskindex", kind: "integer", doc: "A subtask of the vertex, from 0."},
	{name: "table", kind: "string", doc: "A materialized table, as catalog.database.table."},
	{name: "taskmanagerid", kind: "string", doc: "A taskmanager: the name of its member."},
	{name: "triggerid", kind: "string", doc: "The request-id that was returned when the operation was triggered."},
	{name: "vertexid", kind: "string", doc: "A vertex of the job: its id, or the 32 hex digits derived from it."},
}

// Query parameters that several routes have.
var (
	getParam = param{name: "get", kind: "string", doc: "Metric names, separated by commas. If omitted, all names are listed."}
	aggParam = param{name: "agg", kind: "string", doc: "The aggregates: min, max, avg, sum or skew, separated by commas; all by " +
		"default."}
	limitParam        = param{name: "limit", kind: "integer", doc: "The number of recent lines, from 1 to 10000."}
	parallelismParam  = param{name: "parallelism", kind: "integer", required: true, doc: "From 1 to 32768."}
	localParam        = param{name: "local", kind: "boolean", doc: "Only from the process that responds."}
	spanParam         = param{name: "span", kind: "integer", doc: "The time span in seconds, from 60 to 86400; 3600 by default."}
	pointsParam       = param{name: "points", kind: "integer", doc: "The maximum number of points, from 2 to 720."}
	toParam           = param{name: "to", kind: "integer", doc: "The end of the span, in milliseconds since 1970; now by default."}
	measuredHereParam = param{name: "local", kind: "boolean", doc: "Only what this process has measured."}
)
