package mongodb

import (
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// A snapshot that takes turns with the stream of an idle server must not read at the time of a change that is yet to come.
func TestTurnsReadAtNoFutureTime(t *testing.T) {
	for data, want := range map[string]uint32{
		"826B37FA890000001B2B0429296E1404":       26, // a high-water mark
		"826B37FA890000001B2B042C0100296E5A1004": 27, // the start of a change's token
	} {
		token, err := bson.Marshal(bson.M{"_data": data})
		var f captureFollower
		f.at.Token = token
		if f.beginTurn(); err != nil || f.at.Start.I != want {
			t.Errorf("after %s, the snapshot reads at %v, want the increment %d: %v", data, f.at.Start, want, err)
		}
	}
}
