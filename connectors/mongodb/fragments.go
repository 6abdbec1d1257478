package mongodb

import (
	"regexp"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
)

// fragments joins the parts into which $changeStreamSplitLargeEvent divides a change of over 16 MiB.
type fragments struct {
	fields []byte // of the parts so far
	within bool   // more parts follow
}

// join takes the next document of a stream. It returns the whole change, or nil if more parts follow.
func (p *fragments) join(doc bson.Raw) (bson.Raw, error) {
	split, divided := doc.Lookup("splitEvent").DocumentOK()
	if !divided {
		return doc, nil
	}
	elements, err := doc.Elements()
	if err != nil {
		return nil, err
	}
	for _, e := range elements {
		if e.Key() != "_id" && e.Key() != "splitEvent" {
			p.fields = append(p.fields, e...)
		}
	}
	number, _ := split.Lookup("fragment").AsInt64OK()
	count, _ := split.Lookup("of").AsInt64OK()
	p.within = number < count
	if p.within {
		return nil, nil
	}
	token, _ := doc.Lookup("_id").DocumentOK()
	change := bsoncore.BuildDocument(nil, bsoncore.AppendDocumentElement(nil, "_id", token), p.fields)
	p.fields = nil
	return change, nil
}

// partToken matches the resume token of a part after the first. Its number is between the change's identifier and the end.
var partToken = regexp.MustCompile(`^(.*00)2B0[2468ACE](04)$`)

// undividedToken removes the number from the token of a last part. It returns nil for any other token. The server resumes after a part
// only if it divides the change again, which it does not once the images have expired or are no longer requested.
func undividedToken(token bson.Raw) bson.Raw {
	text, _ := token.Lookup("_data").StringValueOK()
	around := partToken.FindStringSubmatch(text)
	if around == nil {
		return nil
	}
	fields := bsoncore.AppendStringElement(nil, "_data", around[1]+around[2])
	if subtype, bits, ok := token.Lookup("_typeBits").BinaryOK(); ok {
		fields = bsoncore.AppendBinaryElement(fields, "_typeBits", subtype, bits)
	}
	return bsoncore.BuildDocument(nil, fields)
}
