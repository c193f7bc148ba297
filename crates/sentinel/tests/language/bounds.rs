//! Every policy ends soon, within its memory, and without overflowing the stack.

use sentinel::Policy;
use sentinel::limits::{DEPTH, NESTING, PATTERN_NESTING, SOURCE_BYTES};

use crate::output;

/// Three quarters of what a server's threads have. The rest is for the callers of the interpreter.
const STACK: usize = 1536 << 10;

fn on_a_small_stack(test: impl FnOnce() + Send) {
    let thread = std::thread::Builder::new().stack_size(STACK);
    std::thread::scope(|scope| thread.spawn_scoped(scope, test).unwrap().join().unwrap());
}

#[test]
fn nesting_in_the_text_is_bounded() {
    on_a_small_stack(|| {
        for opening in [
            "(",
            "[",
            "{1:",
            "-",
            "f(",
            "a[",
            "a[:",
            "rule {",
            "rule when ",
            "all ",
            "any a as b {",
            "func() { return ",
            "func() { if a {",
            "func() { for a as b {",
            "func() { case { else: ",
            "a or b and c is d + e * (",
        ] {
            let error = Policy::parse(&format!("main = {}", opening.repeat(5_000))).unwrap_err();
            assert_eq!(
                error.message,
                format!("the policy nests more than {NESTING} levels deep"),
                "{opening}"
            );
        }
    });
    let error = Policy::parse(&" ".repeat(SOURCE_BYTES + 1)).unwrap_err();
    assert_eq!(error.message, "the policy is larger than 256 KiB");
}

#[test]
fn depth_of_evaluation_is_bounded() {
    let too_deep = format!("error: calls, rules and expressions nest more than {DEPTH} levels deep");
    let rules: String = (0..2_000).map(|n| format!("r{n} = rule {{ r{} }}\n", n + 1)).collect();
    on_a_small_stack(|| {
        for body in [
            "return f()",
            "f()",
            "a = f()",
            "a = [[[f()]]]",
            "job[f()] = 1",
            "a = {f(): 1}",
            "return print(print(print(f())))",
            "return all [1] as x { any [1] as y { map [1] as z { f() } } }",
            "for [1] as x { for [1] as y { case 1 { when 1: if true { f() } } } }",
            "r = rule when true { f() }; return r",
        ] {
            assert_eq!(output(&format!("f = func() {{ {body} }}; f()")), too_deep, "{body}");
        }
        for chain in [" + 1", ".a", "[0]", "[:]", "()", ".a()", " is empty"] {
            assert_eq!(output(&format!("a = job{}", chain.repeat(5_000))), too_deep, "{chain}");
        }
        assert_eq!(output(&format!("{rules}print(r0)")), too_deep);
        assert_eq!(
            output("f = func(n) { if n == 0 { return 0 }; return 1 + f(n - 1) }; print(f(150))"),
            "150"
        );
    });
}

#[test]
fn deep_values_fit_on_the_stack_beside_the_deepest_calls() {
    let document = format!("`{}{}`", r#"{"a":"#.repeat(126) + "1", "}".repeat(126));
    let pattern = |levels| {
        format!(
            "\"a\" matches `{}a{}`",
            r"(b|[])]*[[:alpha:])]*\Q)\E?\)?".repeat(levels),
            ")+".repeat(levels)
        )
    };
    let at_the_bottom = |expression: &str| {
        // Quantifiers take the most stack for one level, and each call has eight levels.
        let calls = DEPTH / 8 - 1;
        let deeper = format!("{}f(){}", "all [1] as _ { ".repeat(6), " }".repeat(6));
        output(&format!(
            "loop = []; append(loop, loop); n = 0\nf = func() {{ n += 1; if n == {calls} {{ print({expression}); return 0 }}; return {deeper} }}; f()"
        ))
    };
    on_a_small_stack(|| {
        for expression in ["loop == loop", "json.marshal(loop)", "strings.join(loop, \"\")"] {
            assert_eq!(at_the_bottom(expression), "error: a value nests more than 150 levels deep");
        }
        assert_eq!(at_the_bottom(&format!("length(json.unmarshal({document}))")), "1");
        assert_eq!(at_the_bottom(&pattern(PATTERN_NESTING)), "true");
        assert!(at_the_bottom(&pattern(PATTERN_NESTING + 1)).contains("expression nest more than 12 levels"));
        assert!(at_the_bottom("loop").contains("[...]"));
        assert_eq!(output("l = []; for range(50000) as _ { l = [l] }; print(length(l))"), "1");
    });
}

#[test]
fn steps_are_bounded() {
    let too_long = "error: the policy takes more than the limit of 5000000 steps";
    assert_eq!(output("l = range(5000); for l as a { for l as b { } }"), too_long);
    let long_text = "s = \"a\"; for range(22) as _ { s += s }\n";
    for work in ["s matches \"(a|b){50}c\"", "strings.trim(s, s)", "any range(5000) as _ { s < s }"] {
        assert_eq!(output(&format!("{long_text}print({work})")), too_long, "{work}");
    }
}

#[test]
fn memory_and_printing_are_bounded() {
    let long_text = "s = \"a\"; for range(20) as _ { s += s }\n";
    for statements in [
        "range(9223372036854775807)",
        "s = \"a\"; for range(64) as _ { s += s }",
        "l = [1]; for range(64) as _ { l += l }",
        &format!("{long_text}strings.replace(s[:999], \"a\", s)"),
        &format!("{long_text}strings.join(range(999), s)"),
    ] {
        assert_eq!(output(statements), "error: the policy needs more than the limit of 64 MiB of memory");
    }
    for statements in
        ["for range(99999) as n { print(n) }", "l = [1]; for range(30) as _ { l = [l, l] }; print(l)"]
    {
        assert_eq!(output(statements), "error: the policy prints more than the limit of 64 KiB");
    }
}

#[test]
fn functions_on_two_long_lists_stay_within_the_steps() {
    let of =
        |call: &str| output(&format!("import \"collection/lists\" as lists\nprint(length(lists.{call}))"));
    for (function, length) in [("union", "30000"), ("intersection", "10000"), ("diff", "10000")] {
        assert_eq!(of(&format!("{function}(range(20000), range(10000, 30000))")), length);
    }
    assert_eq!(of(r#"union([1, "a", [0], {"k": 2}], [1.0, "a", [-0.0], {"k": 2.0}, {"k": 3}])"#), "5");
}
