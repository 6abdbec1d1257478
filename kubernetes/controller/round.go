package controller

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/lifecycle"
)

const (
	finalizer = api.Group + "/finalizer"
	// soon is the shortest pause between two rounds of a resource that is not ready. The pause grows while nothing happens.
	soon = 25 * time.Millisecond
	// taskPatience is how long a round waits for a request to a cluster, before it leaves the result to a later round.
	taskPatience = 2 * time.Second
	// roundLimit bounds one round, so that a server that does not answer blocks no worker.
	roundLimit = 30 * time.Second
)

type memoryKey struct {
	kind string
	types.NamespacedName
}

// memory caches facts about a resource between reconciliations. All of it may be lost.
type memory struct {
	uid   types.UID
	tasks *lifecycle.Tasks
	links links
	// budgets are by cluster.
	budgets map[string]budget

	progress  string // what had happened when it last changed, at changed
	changed   time.Time
	exposed   string // the Service and the Ingress, as last applied at exposedAt
	exposedAt time.Time
	failing   time.Time // since when the resource cannot be read or written
	created   time.Time // of this memory
}

// round is one reconciliation of one resource.
type round struct {
	*operator
	*lifecycle.Pass
	ctx    context.Context
	key    memoryKey
	object client.Object
	memory *memory

	saved      []byte
	events     []corev1.Event
	conflicted bool
	released   bool
	// activity is what else than the status shows that something is happening, and busy that more is expected.
	activity string
	busy     bool
}

// reconcile reads a resource into object, whose status is given too, and has step work on it. step returns why it is not ready.
func (o *operator) reconcile(ctx context.Context, key memoryKey, object client.Object, status *api.Status, step func(*round) error) (
	reconcile.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, roundLimit)
	defer cancel()
	defer context.AfterFunc(o.ctx, cancel)()
	o.rounds.RLock()
	defer o.rounds.RUnlock()
	if o.ctx.Err() != nil {
		return reconcile.Result{}, nil
	}
	err := o.direct.Get(ctx, key.NamespacedName, object)
	m := o.remember(key, object.GetUID(), apierrors.IsNotFound(err))
	if m == nil {
		return reconcile.Result{}, nil
	}
	r := &round{operator: o, ctx: ctx, key: key, object: object, memory: m, saved: api.JSON(status)}
	r.Pass = &lifecycle.Pass{
		Name: key.Name, Generation: object.GetGeneration(), Deleting: object.GetDeletionTimestamp() != nil, Now: time.Now(),
		Status: status, Save: r.save, Event: r.event, Tasks: m.tasks, UID: string(object.GetUID()),
	}
	if err == nil && !slices.Contains(object.GetFinalizers(), finalizer) {
		if r.Deleting {
			return reconcile.Result{}, nil
		}
		err = r.setFinalizers(append(object.GetFinalizers(), finalizer))
	}
	var trouble error
	if err == nil {
		r.noteOutage()
		if trouble = step(r); r.released {
			return reconcile.Result{}, nil
		}
		r.Report(trouble)
		err = r.save()
	}
	return reconcile.Result{RequeueAfter: r.pause(trouble, err)}, nil
}

// remember returns the memory of a resource, or forgets it. uid is empty if the resource could not be read.
func (o *operator) remember(key memoryKey, uid types.UID, gone bool) *memory {
	o.mu.Lock()
	defer o.mu.Unlock()
	m := o.memories[key]
	if m != nil && (gone || uid != "" && m.uid != "" && m.uid != uid) {
		m.links.close()
		delete(o.memories, key)
		m = nil
	}
	if m == nil && !gone {
		m = &memory{tasks: lifecycle.NewTasks(o.ctx, taskPatience), links: links{}, budgets: map[string]budget{}, created: time.Now()}
		o.memories[key] = m
	}
	if uid != "" && m != nil {
		m.uid = uid
	}
	return m
}

// pause is the time until the next round. err is the failure to read or write the resource.
func (r *round) pause(trouble, err error) time.Duration {
	m := r.memory
	switch {
	case r.conflicted:
		return soon
	case err != nil:
		if m.failing.IsZero() {
			m.failing = r.Now
			log.FromContext(r.ctx).Error(err, "cannot read or write the resource: its jobs keep running")
		}
		return min(max(time.Since(m.failing)/4, time.Second), r.Interval)
	}
	m.failing = time.Time{}
	if now := progress(r.Status) + r.activity; now != m.progress {
		m.progress, m.changed = now, time.Now()
	}
	if trouble == nil && !r.busy {
		return r.Interval
	}
	return min(max(time.Since(m.changed)/4, soon), r.Interval)
}

// progress differs between two statuses if a step was taken. A new checkpoint is none.
func progress(s *api.Status) string {
	text := fmt.Sprint(s.ObservedGeneration, s.LifecycleState, len(s.Operator.Clusters))
	if ready := meta.FindStatusCondition(s.Conditions, "Ready"); ready != nil {
		text += ready.Reason
	}
	for _, run := range []*api.Run{s.Operator.Run, s.Operator.Other} {
		if run != nil {
			text += run.ID + run.State + run.Ending
		}
		if run.Changing() {
			text += run.Change.Phase + run.Change.Next.State
		}
	}
	return text
}

// noteOutage records that the API server was away. The status could not say so at the time, and no upgrade could proceed.
func (r *round) noteOutage() {
	last := r.monitor.lastOutage()
	switch r.Attended = r.memory.created; {
	case last.lasts(): // it has just ended
		r.Attended = r.Now
	case last.to.After(r.Attended):
		r.Attended = last.to
	}
	if last.to.After(r.object.GetCreationTimestamp().Time) {
		r.SetCondition("APIServerReachable", true, "Recovered", fmt.Sprintf("the API server was away from %s to %s: %v",
			last.from.UTC().Format(time.RFC3339), last.to.UTC().Format(time.RFC3339), last.cause))
	}
}

// save writes the status if it has changed (I1), and then publishes the events.
func (r *round) save() error {
	if status := api.JSON(r.Status); !bytes.Equal(status, r.saved) {
		written := r.object.DeepCopyObject().(client.Object) // the answer would replace what the round points to
		if err := r.client.Status().Update(r.ctx, written); err != nil {
			r.conflicted = apierrors.IsConflict(err) || apierrors.IsNotFound(err)
			return fmt.Errorf("cannot write the status: %w", err)
		}
		r.object.SetResourceVersion(written.GetResourceVersion())
		r.saved = status
	}
	for _, e := range r.events {
		log.FromContext(r.ctx).Info(e.Message, "reason", e.Reason)
		if err := r.client.Create(r.ctx, &e); err != nil && !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
			log.FromContext(r.ctx).Error(err, "cannot publish an event")
		}
	}
	r.events = nil
	return nil
}

func (r *round) event(warning bool, reason, message string) {
	now := metav1.Now()
	e := corev1.Event{
		ObjectMeta: metav1.ObjectMeta{GenerateName: r.key.Name + "-", Namespace: r.key.Namespace},
		InvolvedObject: corev1.ObjectReference{
			APIVersion: api.GroupVersion.String(), Kind: r.key.kind, Namespace: r.key.Namespace, Name: r.key.Name, UID: r.object.GetUID(),
		},
		Type: corev1.EventTypeNormal, Reason: reason, Message: message, Source: corev1.EventSource{Component: "weir-operator"},
		FirstTimestamp: now, LastTimestamp: now, Count: 1,
	}
	if warning {
		e.Type = corev1.EventTypeWarning
	}
	r.events = append(r.events, e)
}

// setFinalizers patches only them, which leaves the spec and its field managers as they are.
func (r *round) setFinalizers(all []string) error {
	patch := api.JSON(map[string]any{"metadata": map[string]any{"finalizers": all, "resourceVersion": r.object.GetResourceVersion()}})
	patched := r.object.DeepCopyObject().(client.Object)
	if err := r.client.Patch(r.ctx, patched, client.RawPatch(types.MergePatchType, patch)); err != nil {
		r.conflicted = apierrors.IsConflict(err) || apierrors.IsNotFound(err)
		return fmt.Errorf("cannot change the finalizers: %w", err)
	}
	r.object.SetResourceVersion(patched.GetResourceVersion())
	r.object.SetFinalizers(all)
	return nil
}

// release lets Kubernetes delete the resource.
func (r *round) release() error {
	if err := r.save(); err != nil {
		return err
	}
	err := r.setFinalizers(slices.DeleteFunc(slices.Clone(r.object.GetFinalizers()), func(f string) bool { return f == finalizer }))
	r.released = err == nil
	return err
}
