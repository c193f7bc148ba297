//! Statements, scopes, functions and rules.

use sentinel::Policy;

use crate::{output, report};

fn check(cases: &[(&str, &str)]) {
    for (statements, wanted) in cases {
        assert_eq!(output(statements), *wanted, "{statements}");
    }
}

#[test]
fn assignments() {
    check(&[
        ("a = 7; a += 1; a *= 3; a -= 4; a /= 2; a %= 6; print(a)", "4"),
        ("s = \"a\" + \"b\"; t = s; s += \"c\"; t += \"d\"; print(s, t)", "abc abd"),
        (
            "m = {\"a\": [1]}; m[\"b\"] = 2; m.a[-1] += 4; delete(m, \"c\"); print(m)",
            "{\"a\": [5], \"b\": 2}",
        ),
        ("a = [1]; b = a; c = a + []; append(b, 2); print(a, c)", "[1, 2] [1]"),
        ("a = [1]; a[1] = 2", "error: index 1 is outside of a list of length 1"),
        ("a += 1", "error: \"a\" is not defined"),
        ("f = func(m) { keys = keys(m); return keys }; print(f({1: 2}), f({3: 4}))", "[1] [3]"),
    ]);
}

#[test]
fn branches_and_loops() {
    let sign = "f = func(x) {\n case x {\n when 1, 2:\n return \"few\"\n when \"a\": return x\n else:\n return \"many\"\n }\n}\n";
    check(&[
        ("if false { a = 1 } else if true { a = 2 } else { a = 3 }; print(a)", "2"),
        ("if undefined { print(1) } else { print(2) }", "2"),
        (&format!("{sign}print(f(2), f(\"a\"), f(3), f(undefined))"), "few a many many"),
        ("case { when 1 > 2: print(1)\nwhen true: if false { print(2) }\nelse: print(3) }; print(4)", "4"),
        ("for [1, 2, 3, 4] as v { if v == 2 { continue }; case v { when 4: break }; print(v) }", "1\n3"),
        ("n = 0; for {\"a\": 1, \"b\": 2} as k, v { n += v }; for [5, 5] as i, _ { n += i }; print(n)", "4"),
        ("m = {1: 1, 2: 2}; for m as k { delete(m, k); m[k + 10] = 0 }; print(m)", "{11: 0, 12: 0}"),
        ("l = [1, 2]; for l as v { append(l, v) }; print(l)", "[1, 2, 1, 2]"),
        ("v = 0; for [1] as v { inner = v }; print(v)", "0"),
        ("for [1] as v { inner = v }; print(inner)", "error: \"inner\" is not defined"),
        ("for undefined as v { }", "error: a loop needs a list or a map, and got a value of type undefined"),
    ]);
}

#[test]
fn functions() {
    let counter = "func make() { next = func() { n += 1; return n }; n = 0; return next }\n";
    check(&[
        ("fib = func(n) { if n < 2 { return n }; return fib(n - 1) + fib(n - 2) }; print(fib(10))", "55"),
        ("a = 1; b = 1; f = func(b) { a = 2; b = 2; return 0 }; f(b); print(a, b)", "2 1"),
        (&format!("{counter}a = make(); b = make(); for [1, 2] as x {{ a() }}; print(a(), b())"), "3 1"),
        ("fs = map [1, 2] as x { func(y) { return x * y } }; print(fs[0](5), fs[1](5))", "5 10"),
        ("f = func() { for [1, 2] as x { for [3] as y { return x + y } } }; print(f())", "4"),
        (
            "f = func() { return local }; g = func() { local = 1; return f() }; g()",
            "error: \"local\" is not defined",
        ),
        ("f = func() { }; f()", "error: the function ended without \"return\""),
        ("f = func(a) { return a }; f()", "error: the function has 1 parameters, and got 0 arguments"),
        (
            "func f() { return 1 }; f = 2",
            "error: \"f\" is an import or a named function, and cannot be assigned",
        ),
        ("func f() { return 1 }; func f() { return 2 }", "error: \"f\" is already defined"),
    ]);
}

#[test]
fn rules_are_lazy_and_evaluated_once() {
    check(&[
        ("r = rule { print(late) }; s = r; unused = rule { error() }; late = 1; print(r and s)", "1\ntrue"),
        (
            "print(rule when false { error() }, rule when true { 1 }, rule when job.x { true })",
            "true 1 undefined",
        ),
        ("f = func(x) { r = rule { x > 1 }; return r }; print(f(1), f(2))", "false true"),
        ("a = rule { b }; b = rule { a }; print(a)", "error: \"a\" is a rule that depends on itself"),
    ]);
}

#[test]
fn main_passes_if_it_is_true_zero_or_empty() {
    for main in ["true", "rule { true }", "rule { [] }", "rule { {} }", "rule { \"\" }", "rule { 0 }"] {
        assert_eq!(report(&format!("main = {main}")), None, "{main}");
    }
    for main in ["false", "undefined", "null", "1", "0.5", "\"true\"", "[0]", "length"] {
        assert!(report(&format!("main = rule {{ {main} }}")).is_some(), "{main}");
    }
}

#[test]
fn parameters_take_their_defaults() {
    check(&[
        (
            "param a default [-1, {\"b\": true}]; param c default 2; c += 1; print(a, c)",
            "[-1, {\"b\": true}] 3",
        ),
        ("param a", "error: \"a\" is a parameter without a default, and nothing supplies parameters"),
        ("param job default 1", "error: \"job\" is already defined"),
    ]);
}

#[test]
fn lines_end_statements_as_in_go() {
    let source = "# a\nαβ = [\n 1, // b\n 2\n]\nok = {\"if\": αβ}.if\nc = ok is not empty\n/* d\n */ main = rule {\n c and # e\n\n `x\ny` is \"x\\ny\"\n}\n";
    assert_eq!(report(source), None);
    assert_eq!(report(&format!("\u{feff}{}", source.replace('\n', "\r\n"))), None);
}

#[test]
fn a_syntax_error_has_its_line_and_column() {
    for (source, wanted) in [
        ("", "1:1: the policy has no rule \"main\""),
        ("f = func() { main = true }", "1:1: the policy has no rule \"main\""),
        ("main = rule {\n  é and\n}", "3:1: expected an expression, found \"}\""),
        ("main = rule {\n  a\n  and b\n}", "2:4: expected \"}\", found the end of the line"),
        ("main = rule { true", "1:19: expected \"}\", found the end of the policy"),
        ("main = true }", "1:13: expected a statement, found \"}\""),
        ("main = \"é\" b", "1:12: expected the end of the statement, found \"b\""),
        ("main = [1 2]", "1:11: expected \",\" or \"]\", found \"2\""),
        ("main = a && b", "1:10: unexpected character '&'"),
        ("main = \"a\nb\"", "1:8: the string is not closed"),
        ("main = \"\\d\"", "1:8: the string has an unknown escape; a backslash is written as \\\\"),
        ("main = 1 /* a", "1:10: the comment is not closed"),
        ("main = 09", "1:8: 09 is not a valid number"),
        ("main = 9223372036854775808", "1:8: the integer does not fit into 64 bits"),
        ("job.id = 1", "1:1: only a name or an index such as a[\"b\"] can be assigned"),
        ("for [] as x {\n f = func() { break } }", "2:15: \"break\" is outside of a loop"),
        ("return 1", "1:1: \"return\" is outside of a function"),
        ("if true { func f() { } }", "1:11: a named function must be at the top level of the policy"),
        ("case { else: 1\nelse: 2 }", "2:1: expected \"when\", one \"else\" or \"}\", found \"else\""),
        ("main = true\nimport \"time\"", "2:1: imports and then parameters must come before all statements"),
        (
            "import \"time\"\nimport \"time\" as t",
            "2:8: import \"time\" repeats an earlier import or its name",
        ),
        ("param a default 1 + 1", "1:17: the default of a parameter must be a literal"),
        (
            "\nimport \"http\"",
            "2:8: import \"http\" is not available; the imports are collection, collection/lists, collection/maps, \
             json, nomad_var, strings, time, types, units",
        ),
    ] {
        for source in [source.to_owned(), format!("\u{feff}{}", source.replace('\n', "\r\n"))] {
            assert_eq!(Policy::parse(&source).unwrap_err().to_string(), wanted, "{source}");
        }
    }
}
