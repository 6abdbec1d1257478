package types

// IsNumber says whether t is a whole number, a DECIMAL, a FLOAT or a DOUBLE.
func (t Type) IsNumber() bool { return t.Kind >= TinyInt && t.Kind <= Decimal }

// IsWhole says whether t is one of TINYINT, SMALLINT, INT and BIGINT.
func (t Type) IsWhole() bool { return t.Kind >= TinyInt && t.Kind <= BigInt }

// IsExact says whether t is a whole number or a DECIMAL.
func (t Type) IsExact() bool { return t.IsWhole() || t.Kind == Decimal }

// IsFloating says whether t is FLOAT or DOUBLE.
func (t Type) IsFloating() bool { return t.Kind == Float || t.Kind == Double }

// IsText says whether t is CHAR or VARCHAR.
func (t Type) IsText() bool { return t.Kind == Char || t.Kind == Varchar }

// IsBytes says whether t is BINARY or VARBINARY.
func (t Type) IsBytes() bool { return t.Kind == Binary || t.Kind == Varbinary }

// IsInterval says whether t is one of the two intervals.
func (t Type) IsInterval() bool { return t.Kind == IntervalMonths || t.Kind == IntervalSeconds }

// IsTimestamp says whether t is TIMESTAMP or TIMESTAMP_LTZ.
func (t Type) IsTimestamp() bool { return t.Kind == Timestamp || t.Kind == TimestampLtz }

// IsTemporal says whether t is a date, a time or a timestamp.
func (t Type) IsTemporal() bool { return t.Kind >= Date && t.Kind <= TimestampLtz }

// Comparable says whether < and > work between values of t.
func (t Type) Comparable() bool { return t.Kind > Null && t.Kind <= IntervalSeconds }

// Of is a nullable type without parameters, or with the ones it has unless written.
func Of(k Kind) Type {
	t := Type{Kind: k}
	switch k {
	case Varchar, Varbinary:
		t.Length = MaxLength
	case Char, Binary:
		t.Length = 1
	case Decimal:
		t.Precision = 10
	case Timestamp, TimestampLtz:
		t.Precision = 6
	}
	return t
}

// DecimalOf is DECIMAL(precision, scale), made to fit 38 digits as results of arithmetic are: decimals go first, down to 6.
func DecimalOf(precision, scale int) Type {
	if precision > MaxDigits {
		scale, precision = max(MaxDigits-(precision-scale), min(scale, 6)), MaxDigits
	}
	return Type{Kind: Decimal, Precision: precision, Scale: scale}
}

// AsDecimal is the DECIMAL that holds all values of a whole number, or t itself.
func (t Type) AsDecimal() Type {
	digits := map[Kind]int{TinyInt: 3, SmallInt: 5, Int: 10, BigInt: 19}[t.Kind]
	if digits == 0 {
		return t
	}
	return Type{Kind: Decimal, Precision: digits, NotNull: t.NotNull}
}

// Same says whether a and b are the same but for NOT NULL, at any depth, and the names of fields.
func Same(a, b Type) bool {
	if a.Kind != b.Kind || a.Length != b.Length || a.Precision != b.Precision || a.Scale != b.Scale || len(a.Fields) != len(b.Fields) {
		return false
	}
	for i := range a.Fields {
		if !Same(a.Fields[i].Type, b.Fields[i].Type) {
			return false
		}
	}
	return a.Mark() == b.Mark() && sameOrNil(a.Elem, b.Elem) && sameOrNil(a.Key, b.Key)
}

func sameOrNil(a, b *Type) bool { return a == b || a != nil && b != nil && Same(*a, *b) }

// SameForm says whether values of a are values of b as they lie in memory, so that a cast between them costs nothing.
func SameForm(a, b Type) bool {
	switch {
	case a.IsText() && b.IsText(), a.IsBytes() && b.IsBytes():
		return true
	case a.Kind == Decimal && b.Kind == Decimal:
		return a.Scale == b.Scale && a.Physical() == b.Physical()
	case a.IsInterval():
		return a.Kind == b.Kind
	case a.IsTimestamp():
		return a.Kind == b.Kind && a.Nanos() == b.Nanos()
	case a.Kind == Array || a.Kind == Multiset || a.Kind == Map:
		return a.Kind == b.Kind && SameForm(*a.Elem, *b.Elem) && (a.Kind != Map || SameForm(*a.Key, *b.Key))
	case a.Kind == Row && b.Kind == Row && len(a.Fields) == len(b.Fields):
		for i := range a.Fields {
			if !SameForm(a.Fields[i].Type, b.Fields[i].Type) {
				return false
			}
		}
		return true
	}
	return a.Kind == b.Kind
}

// Common is the type that values of all of ts can be had in, as CASE, COALESCE, UNION and ARRAY need it. It is NOT NULL if all
// are.
func Common(ts ...Type) (Type, bool) {
	out, some, nullable := Type{}, false, false
	for _, t := range ts {
		nullable = nullable || !t.NotNull
		if t.Kind == Null {
			continue
		}
		if !some {
			out, some = t, true
			continue
		}
		c, ok := common(out, t)
		if !ok {
			return Type{}, false
		}
		out = c
	}
	out.NotNull = !nullable && some
	return out, true
}

func common(a, b Type) (Type, bool) {
	switch {
	case Same(a, b):
		return mergeNulls(a, b), true
	case a.IsNumber() && b.IsNumber():
		return commonNumber(a, b), true
	case a.IsText() && b.IsText():
		return Type{Kind: Varchar, Length: max(a.Length, b.Length)}, true
	case a.IsBytes() && b.IsBytes():
		return Type{Kind: Varbinary, Length: max(a.Length, b.Length)}, true
	case a.Kind == Date && b.IsTimestamp():
		return b, true
	case b.Kind == Date && a.IsTimestamp():
		return a, true
	case a.IsTimestamp() && b.IsTimestamp(), a.Kind == Time && b.Kind == Time:
		a.Precision = max(a.Precision, b.Precision)
		if b.Kind == TimestampLtz {
			a.Kind = TimestampLtz
		}
		return a, true
	case a.Kind == b.Kind && a.IsInterval():
		return Type{Kind: a.Kind}, true
	case a.Kind == b.Kind && (a.Kind == Array || a.Kind == Multiset || a.Kind == Map):
		elem, ok := Common(*a.Elem, *b.Elem)
		if !ok {
			return a, false
		}
		a.Elem = &elem
		if a.Kind == Map {
			key, ok := Common(*a.Key, *b.Key)
			if !ok {
				return a, false
			}
			a.Key = &key
		}
		return a, true
	case a.Kind == Row && b.Kind == Row && len(a.Fields) == len(b.Fields):
		fields := make([]Field, len(a.Fields))
		for i, f := range a.Fields {
			t, ok := Common(f.Type, b.Fields[i].Type)
			if !ok {
				return a, false
			}
			fields[i] = Field{Name: f.Name, Type: t}
		}
		a.Fields = fields
		return a, true
	}
	return a, false
}

// mergeNulls is a, with its parts nullable where b's are. Both are the same otherwise.
func mergeNulls(a, b Type) Type {
	a.NotNull = a.NotNull && b.NotNull
	if a.Elem != nil {
		e := mergeNulls(*a.Elem, *b.Elem)
		a.Elem = &e
	}
	if a.Key != nil {
		k := mergeNulls(*a.Key, *b.Key)
		a.Key = &k
	}
	if a.Fields != nil {
		fields := make([]Field, len(a.Fields))
		for i, f := range a.Fields {
			f.Type = mergeNulls(f.Type, b.Fields[i].Type)
			fields[i] = f
		}
		a.Fields = fields
	}
	return a
}

func commonNumber(a, b Type) Type {
	switch {
	case a.IsWhole() && b.IsWhole():
		return Of(max(a.Kind, b.Kind))
	case a.IsFloating() && b.IsFloating(): // the first has its way, in Flink
		return Of(a.Kind)
	case a.IsFloating() || b.IsFloating():
		if a.Kind == Decimal || b.Kind == Decimal {
			return Of(Double)
		}
		if a.IsFloating() {
			return Of(a.Kind)
		}
		return Of(b.Kind)
	}
	a, b = a.AsDecimal(), b.AsDecimal()
	scale := max(a.Scale, b.Scale)
	return Type{Kind: Decimal, Precision: min(MaxDigits, max(a.Precision-a.Scale, b.Precision-b.Scale)+scale), Scale: scale}
}

// Arithmetic is the type of a op b, for the ops + - * / and %, of numbers. It is nullable.
func Arithmetic(op string, a, b Type) Type {
	if a.Kind != Decimal && b.Kind != Decimal {
		if op == "%" {
			return b.Nullable()
		}
		return commonNumber(a, b)
	}
	if op == "%" && a.Scale == 0 && b.Scale == 0 && !a.IsFloating() && !b.IsFloating() {
		return b.Nullable()
	}
	if a.IsFloating() || b.IsFloating() {
		return Of(Double)
	}
	a, b = a.AsDecimal(), b.AsDecimal()
	p1, s1, p2, s2 := a.Precision, a.Scale, b.Precision, b.Scale
	scale := max(s1, s2)
	switch op {
	case "*":
		return DecimalOf(p1+p2+1, s1+s2)
	case "/":
		scale = max(6, s1+p2+1)
		return DecimalOf(p1-s1+s2+scale, scale)
	case "%":
		return DecimalOf(min(p1-s1, p2-s2)+scale, scale)
	}
	return DecimalOf(max(p1-s1, p2-s2)+scale+1, scale)
}
