package mongodb

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors/database"
)

// This file reports the collections whose changes lack their pre- and post-images.
//
// A pre-image is the document before a change, and a post-image is the document after it. MongoDB keeps them only for collections that
// enable them. Without a post-image, the document is looked up later, when it may have changed again or been deleted.

var errNoImages = errors.New("enable changeStreamPreAndPostImages for the collection, and keep the images long enough")

// enableImages returns the command of mongosh that enables the images of DATABASE.COLLECTION.
func enableImages(namespace string) string {
	db, name, _ := strings.Cut(namespace, ".")
	return fmt.Sprintf("db.getSiblingDB(%q).runCommand({collMod: %q, changeStreamPreAndPostImages: {enabled: true}})", db, name)
}

// missingImage returns an error if a change lacks an image that is required.
func (f *follower) missingImage(e *event) error {
	var what string
	switch {
	case f.postImages && e.op == Updated && len(e.doc) == 0:
		what = "an update of %s has no post-image"
	case f.preImages && e.op != Inserted && len(e.before) == 0:
		what = "a change of %s has no pre-image"
	default:
		return nil
	}
	name := e.database + "." + e.collection
	return fmt.Errorf(what+": %w: %s", name, errNoImages, enableImages(name))
}

// hasImages reports whether the server keeps the images of a collection.
func (c *client) hasImages(ctx context.Context, db, name string) (bool, error) {
	found, err := c.Database(db).ListCollectionSpecifications(ctx, bson.M{"name": name})
	if err != nil || len(found) == 0 {
		return false, err
	}
	enabled, _ := found[0].Options.Lookup("changeStreamPreAndPostImages", "enabled").BooleanOK()
	return enabled, nil
}

func (c *Capture) archives(name database.TableName) bool {
	return c.Archives != nil && c.Archives(name)
}

// checkImages adds the collections that need images, and have none, to the problems or the warnings of a plan.
func (c *Capture) checkImages(ctx context.Context, conn *client, plan *database.CapturePlan) error {
	var lacking []string
	for _, t := range plan.Tables {
		if c.SnapshotOnly || !c.PostImages && !c.Log && !c.archives(t.TableName) {
			continue
		}
		name := t.Schema + "." + t.Name
		enabled, err := conn.hasImages(ctx, t.Schema, t.Name)
		switch {
		case hasCode(err, codeUnauthorized):
			plan.Warnings = append(plan.Warnings, "cannot tell whether "+name+" has post-images: grant the user listCollections")
		case err != nil:
			return err
		case enabled:
		case c.PostImages:
			plan.Problems = append(plan.Problems, fmt.Errorf("the collection %s has no pre- and post-images, which a full changelog needs: "+
				"leave it out, or run %s", name, enableImages(name)))
		default:
			lacking = append(lacking, name)
		}
	}
	if lacking != nil {
		plan.Warnings = append(plan.Warnings, lookUpWarning(lacking))
	}
	return nil
}

func lookUpWarning(names []string) string {
	const mostNames = 5
	list := strings.Join(names[:min(len(names), mostNames)], ", ")
	if len(names) > mostNames {
		list += fmt.Sprintf(" and %d more", len(names)-mostNames)
	}
	return fmt.Sprintf("updates of %s have no post-images, so a topic may get a later version in their place, and a topic or an archive "+
		"may miss the last updates before a delete or a drop: enable the images of each collection (MongoDB 6.0 or later) as in %s, and keep "+
		"them for as long as the job may be behind", list, enableImages(names[0]))
}

// The status names a collection for warnedSeconds after an update without a post-image. That time is renewed once in renewedSeconds.
const warnedSeconds, renewedSeconds = uint32(24 * time.Hour / time.Second), uint32(time.Hour / time.Second)

// noteLookUp records an update without a post-image, if the consumer may lack its version. It reports whether the state has changed.
func (f *captureFollower) noteLookUp(name string, e *event) bool {
	if e.lookUpKey == nil || e.clusterTime.T < f.state.LookedUp[name]+renewedSeconds {
		return false
	}
	if !f.config.Log && (e.doc != nil || !f.config.archives(database.TableName{Schema: e.database, Name: e.collection})) {
		return false
	}
	if f.state.LookedUp[name] == 0 {
		f.log.Warn(lookUpWarning([]string{name}))
	}
	f.state.LookedUp = with(f.state.recentLookUps(), name, e.clusterTime.T)
	return true
}

func (s *captureState) recentLookUps() map[string]uint32 {
	recent, now := maps.Clone(s.LookedUp), tokenTime(s.Token).T
	maps.DeleteFunc(recent, func(_ string, at uint32) bool { return at+warnedSeconds < now })
	return recent
}

func (s *captureState) lookUpWarnings() []string {
	names := slices.Sorted(maps.Keys(s.recentLookUps()))
	if names == nil {
		return nil
	}
	return []string{lookUpWarning(names) + "; this warning ends a day after the last such update"}
}
