package table

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/schemaformat"
)

func TestImportsThatSerializersDoNotRegister(t *testing.T) {
	for name := range strings.FieldsSeq(`calendar_period:CalendarPeriod color:Color date:Date datetime:DateTime dayofweek:DayOfWeek
		decimal:Decimal expr:Expr fraction:Fraction interval:Interval latlng:LatLng money:Money month:Month phone_number:PhoneNumber
		postal_address:PostalAddress quaternion:Quaternion timeofday:TimeOfDay`) {
		file, message, _ := strings.Cut(name, ":")
		shape, err := shapeOf(&schemaformat.Schema{Text: fmt.Sprintf(`syntax = "proto3"; import "google/type/%s.proto";
			import "google/protobuf/timestamp.proto"; import "confluent/meta.proto"; import "confluent/type/variant.proto";
			message M { google.type.%s a = 1 [(confluent.field_meta) = {rules: [{name: "set", expr: "true"}]}];
				confluent.type.Variant b = 2; google.protobuf.Timestamp c = 3; }`, file, message)})
		if err != nil || len(shape.Type.Fields) != 3 {
			t.Errorf("%s: %v, %v", file, shape.Type, err)
		}
	}
}
