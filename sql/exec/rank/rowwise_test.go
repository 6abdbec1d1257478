package rank

import "math"

const everything = math.MaxInt
