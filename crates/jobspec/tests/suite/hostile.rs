//! Hostile input is rejected quickly and without a panic.

fn options(variables: Option<&str>) -> jobspec::Options<'static> {
    let given =
        variables.map(|text| jobspec::Given::File { name: "input.hcl".to_owned(), text: text.to_owned() });
    jobspec::Options {
        given: given.into_iter().collect(),
        undeclared_is_error: false,
        files: None,
        mint: &|| [7; 16],
    }
}

fn refusal(text: &str) -> String {
    jobspec::parse("input.hcl", text, &options(None)).unwrap_err().to_string()
}

fn local(value: &str) -> String {
    format!("locals {{\n  a = {value}\n}}\njob \"a\" {{\n}}\n")
}

#[test]
fn a_file_past_a_mebibyte_is_refused() {
    let text = format!("job \"a\" {{\n}}\n#{}", "x".repeat(jobspec::MAX_TEXT));
    assert!(refusal(&text).contains("Job file too large"));
}

#[test]
fn deep_nesting_is_refused_in_every_form() {
    let deep = 100_000;
    for (open, close) in [
        ("[", "]"),
        ("(", ")"),
        ("{ a = ", " }"),
        ("-", ""),
        ("!", ""),
        ("upper(", ")"),
        ("\"${", "}\""),
        ("true ? 1 : ", ""),
        ("true ? ", ": 1"),
        ("[for x in ", " : x]"),
        ("x[", "]"),
    ] {
        let text = local(&format!("{}1{}", open.repeat(deep), close.repeat(deep)));
        let text = text.get(..jobspec::MAX_TEXT.min(text.len())).unwrap();
        assert!(refusal(text).contains("Nesting too deep"), "{open}: {}", refusal(text));
    }
    let chain = local(&format!("x{}", "[y]".repeat(deep)));
    assert!(refusal(&chain).contains("Nesting too deep"));
    let splats = local(&format!("x{}", "[*]".repeat(deep)));
    assert!(refusal(&splats).contains("Nesting too deep"));
    let blocks = "a {\n".repeat(deep);
    assert!(refusal(&blocks).contains("Nesting too deep"));
    let directives = local(&format!("\"{}\"", "%{ if true }".repeat(70_000)));
    assert!(refusal(&directives).contains("Nesting too deep"));
    // Nested directives and templates add up to one depth.
    let directives = format!("\"{}${{", "%{ if true }".repeat(20)).repeat(20);
    let mixed = local(&format!("{directives}1{}", format!("}}{}\"", "%{ endif }".repeat(20)).repeat(20)));
    assert!(refusal(&mixed).contains("Nesting too deep"));
    let json = format!("{{\"job\": {}", "[".repeat(deep));
    assert!(refusal(&json).contains("Nesting too deep"));
}

/// Input within the limit must fit a thread's stack, including evaluation.
#[test]
fn nesting_up_to_the_limit_does_not_overflow_the_stack() {
    let forms = [
        ("[", "]"),
        ("(", ")"),
        ("{ a = ", " }"),
        ("-", ""),
        ("upper(", ")"),
        ("\"${", "}\""),
        ("true ? 1 : ", ""),
        ("[for x in [1] : ", "]"),
        ("{ for x in [1] : x => ", " }"),
        ("\"%{ if true }${", "}%{ endif }\""),
        ("try(", ")"),
    ];
    for (open, close) in forms {
        for deep in 1..=jobspec::MAX_NESTING {
            let inner = format!("x{}", "[y]".repeat(60));
            for middle in ["1", inner.as_str()] {
                let value = format!("{}{middle}{}", open.repeat(deep), close.repeat(deep));
                let text = format!(
                    "job \"a\" {{\n  group \"g\" {{\n    task \"t\" {{\n      config {{\n        a = {value}\n      }}\n    }}\n  }}\n}}\n"
                );
                let answer = jobspec::parse("input.hcl", &text, &options(None));
                assert!(deep > 18 || middle != "1" || answer.is_ok(), "{open} {deep}: {answer:?}");
            }
        }
    }
}

#[test]
fn long_operator_chains_do_not_count_as_nesting() {
    let text = local(&format!("1{}", " + 1".repeat(100_000)));
    assert!(jobspec::parse("input.hcl", &text, &options(None)).is_ok());
    let text = local(&format!("x{}", ".a".repeat(100_000)));
    assert!(jobspec::parse("input.hcl", &text, &options(None)).is_ok());
}

/// Locals that double `l0` `times` times.
fn doubled(first: &str, double: impl Fn(usize) -> String, times: usize) -> String {
    let mut text = format!("locals {{\n  l0 = {first}\n");
    for index in 0..times {
        text.push_str(&format!("  l{} = {}\n", index + 1, double(index)));
    }
    text.push_str(&format!("}}\njob \"a\" {{\n  name = \"${{length(local.l{times})}}\"\n}}\n"));
    text
}

#[test]
fn values_that_double_are_refused() {
    let lists = doubled("[1]", |index| format!("concat(local.l{index}, local.l{index})"), 40);
    let trees = doubled("[1]", |index| format!("[local.l{index}, local.l{index}]"), 40);
    let deep = doubled("[1]", |index| format!("[local.l{index}]"), 3_000);
    let texts = doubled("\"xxxxxxxx\"", |index| format!("\"${{local.l{index}}}${{local.l{index}}}\""), 40);
    let replaced =
        doubled("\"xxxxxxxx\"", |index| format!("replace(local.l{index}, \"x\", local.l{index})"), 10);
    for text in [lists, trees, deep, texts, replaced] {
        let refused = refusal(&text);
        let known = ["too large", "too costly"].iter().any(|words| refused.contains(words));
        assert!(known, "{}", refused.get(..300).unwrap_or(&refused));
    }
}

#[test]
fn loops_and_products_that_take_too_long_are_refused() {
    let product = local("setproduct(range(1000), range(1000), range(1000))");
    assert!(refusal(&product).contains("too large"), "{}", refusal(&product));
    let blocks = "job \"a\" {\n  dynamic \"constraint\" {\n    for_each = setproduct(range(300), range(300))\n    content {}\n  }\n}\n";
    assert!(refusal(blocks).contains("limit of 128 MiB"), "{}", refusal(blocks));
    let cost = local("bcrypt(\"x\", 31)");
    assert!(refusal(&cost).contains("limit of 10000000 steps"), "{}", refusal(&cost));
    let huge = local("[1e999999999, pow(10, 999999), 1e-999999999]");
    assert!(jobspec::parse("input.hcl", &huge, &options(None)).is_ok());
    let wide = local("format(\"%999999999d\", 1)");
    assert!(refusal(&wide).contains("past the limit of 10000"), "{}", refusal(&wide));
    assert!(refusal(&local("indent(999999999, \"a\")")).contains("limit"));
    let many = "x = 1\n".repeat(150_000);
    assert!(!refusal(&many).is_empty());
}

#[test]
fn a_large_value_in_many_dynamic_groups_is_refused_at_its_place() {
    let double = |index| format!("\"${{local.l{index}}}${{local.l{index}}}\"");
    let locals = doubled("\"xxxxxxxx\"", double, 19);
    let groups = "dynamic \"group\" {\n for_each = range(1000)\n labels = [\"g\"]\n content {\n meta {\n a = local.l19\n}\n}\n}";
    let refused = refusal(&locals.replace("name = \"${length(local.l19)}\"", groups));
    assert!(refused.starts_with("input.hcl:27,"), "{refused}");
    assert!(
        refused.ends_with("Evaluating this file needs more than the limit of 128 MiB of memory."),
        "{refused}"
    );
}

#[test]
fn a_cancelled_parse_stops_in_the_middle() {
    let cancel = jobspec::Cancel::default();
    let calls = std::cell::Cell::new(0);
    let mint = || {
        calls.set(calls.get() + 1);
        cancel.cancel();
        [7; 16]
    };
    let text = local("[for n in range(1000) : bcrypt(\"a\", 4)]");
    let request = jobspec::Request { cancel: &cancel, canonicalize: true };
    let error =
        jobspec::parse_request("f", &text, &jobspec::Options { mint: &mint, ..options(None) }, request);
    assert!(error.unwrap_err().to_string().ends_with("Evaluating this file was cancelled."));
    assert_eq!(calls.get(), 1);
}

#[test]
fn a_request_gets_the_defaults_that_it_asks_for() {
    let (text, cancel) = (local("1"), jobspec::Cancel::default());
    let plain = jobspec::parse("f", &text, &options(None)).unwrap();
    for (canonicalize, expected) in [(true, jobspec::canonicalize(plain.clone())), (false, plain)] {
        let request = jobspec::Request { cancel: &cancel, canonicalize };
        assert_eq!(jobspec::parse_request("f", &text, &options(None), request), Ok(expected));
    }
}

#[test]
fn labels_in_a_config_count_as_nesting() {
    let block = format!("config {{\n a {}{{}}\n}}", "b ".repeat(50_000));
    assert!(
        refusal(&format!("job \"a\" {{\n task \"t\" {{\n {block}\n}}\n}}\n")).contains("Nesting too deep")
    );
}

#[test]
fn errors_of_an_evaluation_are_few_and_short() {
    let text = format!("variable \"{}\" {{}}\n", "a".repeat(10_000));
    let text = (0..2_000).fold(text, |text, at| text + &format!("variable \"b{at}\" {{}}\n"));
    let error = jobspec::parse("f", &text, &options(None)).unwrap_err();
    assert_eq!(error.list.len(), 1_000);
    assert!(error.list[0].summary.len() < 4_200);
    assert!(error.to_string().ends_with("and 1001 other diagnostic(s)"));
}

#[test]
fn formatting_cannot_make_a_huge_file() {
    let lines: String = (0..2_000).map(|at| format!("b{at} = 1\n")).collect();
    let refused = jobspec::layout("f", &format!("{} = 1\n{lines}", "a".repeat(40_000))).unwrap_err();
    assert!(refused.to_string().contains("limit of 128 MiB"), "{refused}");
}

/// Each of these inputs once took quadratic time.
#[test]
fn long_inputs_take_linear_time() {
    let comments = "/* ".repeat(300_000);
    assert!(refusal(&comments).contains("Argument or block definition required"));
    let escapes = format!("a = \"{}", "\\n".repeat(400_000));
    assert!(refusal(&escapes).contains("Unterminated template string"));
    let arguments: String = (0..70_000).map(|index| format!("a{index} = 1\n")).collect();
    assert!(refusal(&format!("{arguments}a0 = 2\n")).contains("Attribute redefined"));
}

#[test]
fn excess_errors_are_counted_but_not_kept() {
    let text = "@".repeat(500_000);
    let error = jobspec::parse("input.hcl", &text, &options(None)).unwrap_err();
    assert!(error.to_string().ends_with("and 500000 other diagnostic(s)"), "{error}");
    assert!(error.list.len() <= 1_000);
}

/// Truncates each file at many positions and deletes single characters. Any result except a panic passes.
#[test]
fn truncated_and_damaged_files_never_panic() {
    for case in crate::corpus::files::all().iter().filter(|case| case.answer.is_object()) {
        let places: Vec<usize> = case.text.char_indices().map(|(at, _)| at).collect();
        let step = (places.len() / 12).max(1);
        for at in places.iter().step_by(step) {
            let (head, tail) = case.text.split_at(*at);
            let variables = case.variables.as_deref();
            let shorter: String = tail.chars().skip(1).collect();
            for text in [
                head.to_owned(),
                tail.to_owned(),
                format!("{head}{shorter}"),
                format!("{head}\u{1}\"${{{tail}"),
            ] {
                if let Ok(job) = jobspec::parse("input.hcl", &text, &options(variables)) {
                    assert!(jobspec::canonicalize(job).is_object(), "{}", case.name);
                }
            }
            let _ = jobspec::parse(
                "input.hcl",
                &case.text,
                &options(variables.map(|text| text.get(..*at).unwrap_or(text))),
            );
        }
    }
}
