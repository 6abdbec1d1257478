package mysqltype

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
)

// shapes has the names in GeoJSON of the kinds of geometry, by their numbers in the well-known binary format, less one.
var shapes = []string{"Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection"}

// shapeDepth bounds the nesting of collections.
const shapeDepth = 100

var errGeometry = errors.New("a spatial value is not in the well-known binary format of two dimensions")

func (c *Column) IsSpatial() bool {
	return c.Type == "geometry" || c.Type == "geomcollection" ||
		slices.ContainsFunc(shapes, func(shape string) bool { return strings.EqualFold(shape, c.Type) })
}

// SpatialText converts MySQL's internal format, an SRID and the well-known binary format, to the JSON that Flink CDC has.
func SpatialText(stored string) (string, error) {
	if stored == "" { // what ALTER TABLE … ADD gives to the old rows of a NOT NULL column
		return "null", nil
	}
	g := geometry{rest: []byte(stored), order: binary.LittleEndian}
	srid := g.number()
	g.object(0)
	if g.bad || len(g.rest) > 0 {
		return "", errGeometry
	}
	return string(g.out[:len(g.out)-1]) + `,"srid":` + strconv.FormatUint(uint64(srid), 10) + "}", nil
}

// geometry converts the well-known binary format. After bad is set, it reads zeros.
type geometry struct {
	rest, out []byte
	order     binary.ByteOrder
	bad       bool
}

func (g *geometry) take(n int) []byte {
	g.bad = g.bad || len(g.rest) < n
	if g.bad {
		return make([]byte, n)
	}
	taken := g.rest[:n]
	g.rest = g.rest[n:]
	return taken
}

func (g *geometry) number() uint32 { return g.order.Uint32(g.take(4)) }

// header reads the byte order and the kind of a geometry.
func (g *geometry) header() (shape string) {
	g.order = binary.LittleEndian
	if g.take(1)[0] == 0 {
		g.order = binary.BigEndian
	}
	kind := g.number()
	if kind < 1 || kind > uint32(len(shapes)) {
		g.bad = true
		return ""
	}
	return shapes[kind-1]
}

func (g *geometry) object(depth int) {
	shape := g.header()
	g.bad = g.bad || depth > shapeDepth
	if shape == "GeometryCollection" {
		g.out = append(g.out, `{"geometries":`...)
		g.list(func() { g.object(depth + 1) })
	} else {
		g.out = append(g.out, `{"coordinates":`...)
		g.coordinates(shape)
	}
	g.out = append(g.out, `,"type":"`+shape+`"}`...)
}

func (g *geometry) coordinates(shape string) {
	switch part, several := strings.CutPrefix(shape, "Multi"); {
	case several:
		g.list(func() {
			g.bad = g.header() != part || g.bad
			g.coordinates(part)
		})
	case shape == "Polygon":
		g.list(func() { g.list(g.point) })
	case shape == "LineString":
		g.list(g.point)
	default:
		g.point()
	}
}

func (g *geometry) list(element func()) {
	g.out = append(g.out, '[')
	for i, n := uint32(0), g.number(); i < n && !g.bad; i++ {
		if i > 0 {
			g.out = append(g.out, ',')
		}
		element()
	}
	g.out = append(g.out, ']')
}

func (g *geometry) point() {
	for _, separator := range "[," {
		x := math.Float64frombits(g.order.Uint64(g.take(8)))
		g.out = append(g.out, byte(separator))
		if math.IsNaN(x) || math.IsInf(x, 0) {
			g.out = append(g.out, "null"...)
		} else {
			g.out = strconv.AppendFloat(g.out, x, 'f', -1, 64)
		}
	}
	g.out = append(g.out, ']')
}
