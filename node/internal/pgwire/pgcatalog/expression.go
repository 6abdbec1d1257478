package pgcatalog

import (
	"cmp"
	"slices"
)

// expression is a compiled node. oid is 0 for a string literal or a null, whose types are open.
type expression struct {
	oid  uint32
	eval func() any
}

func (s *scope) slot(i int, oid uint32) expression {
	return expression{oid, func() any { return s.row[i] }}
}

// resolve finds a column here, or in an outer query.
func (s *scope) resolve(x *node) (*scope, int) {
	matches := func(f field) bool { return f.name == x.name && f.belongsTo(x.table) }
	for in := s; in != nil; in = in.outer {
		in.references++
		s.spend(1 + len(in.fields)/16)
		if i := slices.IndexFunc(in.fields, matches); i >= 0 {
			if slices.ContainsFunc(in.fields[i+1:], matches) {
				fail("42702", "column %q is ambiguous", x.name)
			}
			in.needs = max(in.needs, in.fields[i].source)
			return in, i
		}
	}
	panic(Errorf("42703", "column %.80q does not exist in these system catalogs", x.name))
}

// compileAs compiles x, which takes the type oid if it is a parameter without one.
func (s *scope) compileAs(x *node, oid uint32) expression {
	if x.op == "parameter" {
		s.types[x.value.(int)] = cmp.Or(s.types[x.value.(int)], oid)
	}
	return s.compile(x)
}

func (s *scope) compileAll(nodes []*node) (all []expression) {
	for _, x := range nodes {
		all = append(all, s.compile(x))
	}
	return all
}

func (r *run) evalAll(all []expression) []any {
	values := make([]any, len(all))
	for i, x := range all {
		values[i] = r.sized(x.eval())
	}
	return values
}

func commonType(all []expression) (oid uint32) {
	for _, x := range all {
		oid = cmp.Or(oid, x.oid)
	}
	return oid
}

func (s *scope) compile(x *node) expression {
	s.spend(8)
	switch x.op {
	case "constant":
		return expression{typeOfConstant(x.value), func() any { return x.value }}
	case "parameter":
		return expression{s.types[x.value.(int)], func() any { return s.arguments[x.value.(int)] }}
	case "column":
		in, i := s.resolve(x)
		return in.slot(i, in.fields[i].oid)
	case "cast":
		oid := typeNamed(x.name)
		if oid == 0 {
			fail("42704", "type %.80q does not exist", x.name)
		}
		operand := s.compile(x.args[0])
		if !isObjectName(oid) && x.args[0].op == "parameter" { // clients send the name of an object as text
			operand = s.compileAs(x.args[0], oid)
		}
		return expression{oid, func() any { return s.cast(operand.eval(), oid) }}
	case "field":
		of := s.compile(x.args[0])
		return expression{integer, func() any { r, _ := of.eval().(record); return r[x.name] }}
	case "array":
		elements := s.compileAll(x.args)
		return expression{ArrayOf(commonType(elements)), func() any { return s.evalAll(elements) }}
	case "and", "or":
		operands := s.compileAll(x.args)
		return expression{boolean, func() any { return decide(x.op == "or", 2, func(i int) any { return operands[i].eval() }) }}
	case "any", "all":
		left, test := s.compile(x.args[0]), functionNamed(x.name, 2)
		right := s.compileAs(x.args[1], ArrayOf(left.oid))
		return expression{boolean, func() any {
			v, array := left.eval(), s.sized(right.eval())
			if array == nil {
				return nil
			}
			elements := toArray(array)
			return decide(x.op == "any", len(elements), func(i int) any { return test.apply(s.run, []any{v, elements[i]}) })
		}}
	case "case":
		return s.caseExpr(x)
	case "subquery":
		return s.subquery(x)
	case "row_number":
		return s.compute(&s.windows, x, computed{args: s.compileAll(x.partition)}, bigint)
	case "star":
		fail("42601", "* is not allowed here")
	}
	if a, ok := aggregates[x.name]; ok && len(x.args) > 0 {
		args := s.compileAll(x.args)
		return s.compute(&s.aggregates, x, computed{args: args, aggregate: a.of}, resultType(a.oid, args))
	}
	f := s.function(x)
	if functions[x.name].expands {
		return s.compute(&s.expansions, x, computed{args: []expression{f}}, f.oid)
	}
	return f
}

// decide is OR if decisive is true, and else AND, of n values that may be null.
func decide(decisive bool, n int, value func(int) any) (result any) {
	result = !decisive
	for i := range n {
		if v := value(i); v == nil {
			result = nil
		} else if isTrue(v) == decisive {
			return decisive
		}
	}
	return result
}

// compute gives c a slot in the row, and adds it to a list.
func (s *scope) compute(list *[]computed, x *node, c computed, oid uint32) expression {
	for _, o := range x.order {
		c.keys = append(c.keys, s.compile(o.x))
	}
	c.slot, c.order, c.distinct = len(s.row), x.order, x.distinct
	s.row, *list = append(s.row, nil), append(*list, c)
	return s.slot(c.slot, oid)
}

func (s *scope) function(x *node) expression {
	f := functionNamed(x.name, len(x.args))
	args := s.compileAll(x.args)
	for i, arg := range x.args {
		if arg.op == "parameter" && precedence[x.name] > 0 {
			args[i] = s.compileAs(arg, commonType(args))
		}
	}
	s.checkSignal(x.name)
	if onTimes, ok := timeArithmetic(x.name, args); ok {
		f = onTimes
	}
	return expression{resultType(f.oid, args), func() any { return f.apply(s.run, s.evalAll(args)) }}
}

func (s *scope) caseExpr(x *node) expression {
	parts := s.compileAll(x.args)
	otherwise := parts[len(parts)-1]
	oid := otherwise.oid
	for i := 1; i < len(parts); i += 2 {
		oid = cmp.Or(oid, parts[i].oid)
	}
	return expression{oid, func() any {
		for i := 1; i < len(parts); i += 2 {
			if isTrue(parts[i-1].eval()) {
				return parts[i].eval()
			}
		}
		return otherwise.eval()
	}}
}

func (s *scope) subquery(x *node) expression {
	r := s.query(x.query)
	switch {
	case x.name == "exists":
		return expression{boolean, func() any { return len(r.rows()) > 0 }}
	case len(r.columns) != 1:
		fail("42601", "the subquery must return one column")
	case x.name == "array":
		return expression{ArrayOf(r.columns[0].oid), func() any { return slices.Concat(r.rows()...) }}
	}
	return expression{r.columns[0].oid, func() any {
		rows := r.rows()
		if len(rows) > 1 {
			fail("21000", "a subquery that is used as a value has returned more than one row")
		} else if len(rows) == 0 {
			return nil
		}
		return rows[0][0]
	}}
}
