package expr

// Fold replaces the calls within e whose arguments are all constant by their values. Bind does that already; Fold is for
// expressions into which constants were substituted later. A call that fails is left for the rows, if there are any.
func Fold(e Expr, env *Env) Expr {
	c, ok := e.(*Call)
	if !ok || len(c.Args) == 0 {
		return e
	}
	folded := Rewrite(e, func(x Expr) Expr {
		if x == e {
			return nil
		}
		return Fold(x, env)
	})
	b := binder{scope: &Scope{Env: env}}
	return b.fold(folded)
}
