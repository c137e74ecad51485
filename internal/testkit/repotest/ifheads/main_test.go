package main

import (
	"go/ast"
	"go/parser"
	"testing"
)

func TestHeads(t *testing.T) {
	for head, want := range map[string]bool{
		"if ok": false, "if v, ok := m[k]; ok": false, "if n, err = f(); err != nil": false, "switch n := len(s); n": false,
		"if delete(m, k); ok": true, "if n++; n > 3": true, "if a, b = false, true; ok": true, "if n, err = f(); n > 0": true,
		"if n = 1; err != nil": true, "switch n = f(); n": true,
	} {
		function, err := parser.ParseExpr("func() {" + head + " {} }")
		if err != nil {
			t.Fatal(err)
		}
		if got := hasEffectInHead(function.(*ast.FuncLit).Body.List[0]); got != want {
			t.Errorf("%s: got %v", head, got)
		}
	}
}
