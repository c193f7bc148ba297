//! Edge cases in the values and error messages of expressions.

use jobspec::Options;
use serde_json::Value;

/// Evaluates an expression in a task's config. Returns JSON, or the first error with its columns and the number of
/// further errors.
fn answer(expression: &str) -> String {
    let job = format!(
        "job \"a\" {{\n  group \"g\" {{\n    task \"t\" {{\n      driver = \"x\"\n      config {{\n        v = [{expression}]\n      }}\n    }}\n  }}\n}}\n"
    );
    let options = Options { given: vec![], undeclared_is_error: true, files: None, mint: &|| [7; 16] };
    match jobspec::parse("f", &job, &options) {
        Ok(job) => {
            let value: &Value = job.pointer("/TaskGroups/0/Tasks/0/Config/v/0").unwrap();
            value.to_string()
        }
        Err(error) => error.to_string().replace("f:6,", "").replace(" other diagnostic(s)", " more"),
    }
}

fn check(table: &[(&str, &str)]) {
    let got: Vec<(&str, String)> =
        table.iter().map(|(expression, _)| (*expression, answer(expression))).collect();
    let want: Vec<(&str, String)> =
        table.iter().map(|(expression, want)| (*expression, (*want).to_owned())).collect();
    assert_eq!(got, want);
}

#[test]
fn printed_digits_follow_the_precision() {
    check(&[
        (r#""x${length([1]) / length([1, 2, 3])}""#, r#""x0.33333333333333333334""#),
        (r#""x${pow(2, 0.5)}""#, r#""x1.4142135623730951""#),
        (r#""x${pow(2, 0.5) * 1}""#, r#""x1.4142135623730951454746218587388284504413604736328125""#),
        (r#""x${pow(2, 70)}""#, r#""x1180591620717411300000""#),
        (r#""x${pow(10, 23)}""#, r#""x100000000000000000000000""#),
        (r#""x${pow(7, 0.5) % 1}""#, r#""x0.6457513110645907""#),
        (r#""x${ceil(-0.5)}""#, r#""x0""#),
        ("jsonencode(pow(0.1, 1))", r#""0.1""#),
        ("pow(0.1, 1) == 0.1", "true"),
        ("1 / 3 == length([1]) / length([1, 2, 3])", "false"),
        ("length(convert([0.1, pow(0.1, 1)], set(number)))", "1"),
        (r#""Inf" + 1 > 0"#, "true"),
        (
            "3 % (1 / 0)",
            "14-25: Operation failed; Error during operation: can't use modulo with zero and infinity., and 1 more",
        ),
    ]);
}

#[test]
fn loops_and_splats_are_checked_for_empty_collections() {
    check(&[
        (
            "[for x in [] : x if null]",
            "34-38: Condition is null; The value of the 'if' clause must not be null., and 1 more",
        ),
        (
            "[for x in [] : x if 1]",
            "34-35: Invalid 'for' condition; The 'if' clause value is invalid: bool required, but have number., and 1 more",
        ),
        (
            "[for x in [null, true] : x if x]",
            "44-45: Invalid 'for' condition; The value of the 'if' clause must not be null., and 1 more",
        ),
        (
            r#"{for x in ["a", "b"] : [x] => x}"#,
            "37-40: Invalid object key; The key expression produced an invalid result: string required, but have tuple., and 1 more",
        ),
        (
            "[for x in !1 : x]",
            "25-26: Invalid operand; Unsuitable value for unary operand: bool required, but have number., and 2 more",
        ),
        (
            "convert([], list(number))[*].a",
            "42-44: Unsupported attribute; Can't access attributes on a primitive-typed value (number).",
        ),
        (
            "true ? 1 : convert([1], set(number))[*]",
            "21-53: Inconsistent conditional result types; The true and false result expressions must have consistent types. The 'true' value is number, but the 'false' value is list of number., and 1 more",
        ),
        ("{(null) = 1}", "24-25: Null value as key; Can't use a null value as a key., and 1 more"),
        (
            "{a = 1}[0]",
            "21-24: Invalid index; The given key does not identify an element in this collection value. An object only supports looking up attributes by name, not by numeric index., and 1 more",
        ),
        (
            "[1][1.5]",
            "17-22: Invalid index; The given key does not identify an element in this collection value: indexing a sequence requires a whole number, but the given index has a fractional part., and 1 more",
        ),
        ("[1][null]", "17-23: Invalid index; Can't use a null value as an indexing key., and 1 more"),
    ]);
}

#[test]
fn a_failed_expression_keeps_its_type() {
    check(&[
        (
            "true ? 1 : ![]",
            "21-28: Inconsistent conditional result types; The true and false result expressions must have consistent types. The 'true' value is number, but the 'false' value is bool., and 1 more",
        ),
        (
            "-(1 == [].a)",
            "23-25: Unsupported attribute; This value does not have any attributes., and 2 more",
        ),
        ("null + [].a", "23-25: Unsupported attribute; This value does not have any attributes., and 1 more"),
        (
            r#"floor("%" <= 1)"#,
            "20-23: Invalid operand; Unsuitable value for left operand: a number is required., and 2 more",
        ),
        (
            "[1][!5]",
            "19-20: Invalid operand; Unsuitable value for unary operand: bool required, but have number., and 2 more",
        ),
        (
            "replace([], [].x, 1)",
            r#"22-23: Invalid function argument; Invalid value for "str" parameter: string required, but have tuple., and 2 more"#,
        ),
        (
            "upper([].x, 1)",
            r#"26-27: Too many function arguments; Function "upper" expects only 1 argument(s)., and 1 more"#,
        ),
        (
            "lower([1, 2]...)",
            r#"20-26: Too many function arguments; Function "lower" expects only 1 argument(s)., and 1 more"#,
        ),
    ]);
}

#[test]
fn format_verbs_match_nomad() {
    check(&[
        (
            r#"format("%5[1]s|%[1]5s", 1)"#,
            r#"14-21: Error in function call; Call to function "format" failed: unrecognized format character '5' at offset 11., and 1 more"#,
        ),
        (r#"format("%5[1]s", 1)"#, r#""    1""#),
        (r#"format("%#x %#b %#o %+#X", 255, 5, 8, 255)"#, r#""0xff 0b101 010 +0XFF""#),
        (r#"format("%.5d|%8.3d|%08.3d", 1, 7, 7)"#, r#""00001|     007|     007""#),
        (r#"format("%05s|%-05s|%5t|%.0s", "a", "b", true, "c")"#, r#""0000a|b0000|true|c""#),
        (r#"format("%f %v", 1 / 0, -1 / 0)"#, r#""+Inf -Inf""#),
        (
            r#"format("%s%", "a")"#,
            r#"14-21: Error in function call; Call to function "format" failed: invalid format string starting at offset 3., and 1 more"#,
        ),
        (
            r#"format("%d%", "x")"#,
            r#"14-21: Error in function call; Call to function "format" failed: unsupported value for "%d" at 0: a number is required., and 1 more"#,
        ),
        (
            r#"formatlist("%s", ["a", "b"], "c")"#,
            r#"14-25: Error in function call; Call to function "formatlist" failed: error on format iteration 0: too many arguments; only 1 used by format string., and 1 more"#,
        ),
        (
            r#"formatlist("%s")"#,
            r#"14-25: Error in function call; Call to function "formatlist" failed: not enough arguments for "%s" at 0: need index 1 but have 0 total., and 1 more"#,
        ),
        (r#"formatlist("%", [])"#, "[]"),
    ]);
}

#[test]
fn regular_expressions_match_nomads_dialect() {
    check(&[
        (r#"regex_replace("é1", "\\w", "x")"#, r#""éx""#),
        (r#"regex_replace("a.b", "\\Q.\\E", "x")"#, r#""axb""#),
        (r#"regex_replace("a&&b", "[a&&b]", "x")"#, r#""xxxx""#),
        (r#"regex_replace("a{b", "a{", "x")"#, r#""xb""#),
        (
            r#"regex_replace("a", "a**", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: invalid nested repetition operator: `**`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "a{1001}", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: invalid repeat count: `{1001}`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "[z-a]", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: invalid character class range: `z-a`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "\\y", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: invalid escape sequence: `\y`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "(?=a)", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: invalid or unsupported Perl syntax: `(?=`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "*", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: missing argument to repetition operator: `*`., and 1 more"#,
        ),
        (
            r#"regex_replace("a", "(a", "x")"#,
            r#"14-28: Error in function call; Call to function "regex_replace" failed: error parsing regexp: missing closing ): `(a`., and 1 more"#,
        ),
    ]);
}

#[test]
fn json_and_csv_errors_match_nomad() {
    check(&[
        (r#"jsondecode("\"\\ud83d\"")"#, r#""�""#),
        (r#"jsondecode("[1]]")"#, "[1]"),
        (
            r#"jsondecode("01")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: extraneous data after JSON object., and 1 more"#,
        ),
        (
            r#"jsondecode("1.x")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: invalid character 'x' after decimal point in numeric literal., and 1 more"#,
        ),
        (
            r#"jsondecode("1e")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: unexpected EOF., and 1 more"#,
        ),
        (
            r#"jsondecode("{a:1}")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: invalid character 'a'., and 1 more"#,
        ),
        (
            r#"jsondecode("{\"a\":1,}")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: invalid character '}' looking for beginning of object key string., and 1 more"#,
        ),
        (
            r#"jsondecode("\"\\u12g4\"")"#,
            r#"14-25: Error in function call; Call to function "jsondecode" failed: invalid character 'g' in \u hexadecimal character escape., and 1 more"#,
        ),
        (
            "jsonencode([1 / 0])",
            r#"14-25: Error in function call; Call to function "jsonencode" failed: cannot serialize infinity as JSON., and 1 more"#,
        ),
        (
            r#"csvdecode("a\nx\"y")"#,
            r#"14-24: Error in function call; Call to function "csvdecode" failed: CSV parse error on line 2: bare " in non-quoted-field., and 1 more"#,
        ),
    ]);
}

#[test]
fn date_errors_match_nomad() {
    check(&[
        (r#"formatdate("hh 'o''clock' ''", "2020-01-01T12:00:00Z")"#, r#""12 o'clock '""#),
        (
            r#"timeadd("2020-13-01T00:00:00Z", "1s")"#,
            r#"14-22: Error in function call; Call to function "timeadd" failed: not a valid RFC3339 timestamp: cannot use "-01T00:00:00Z" as month., and 1 more"#,
        ),
        (
            r#"timeadd("2020-01-01T24:00:00Z", "1s")"#,
            r#"14-22: Error in function call; Call to function "timeadd" failed: not a valid RFC3339 timestamp: cannot use ":00:00Z" as hour., and 1 more"#,
        ),
        (
            r#"timeadd("2020-01-01T00:00:00.Z", "1s")"#,
            r#"14-22: Error in function call; Call to function "timeadd" failed: not a valid RFC3339 timestamp: cannot use ".Z" as UTC offset., and 1 more"#,
        ),
        (
            r#"timeadd("2020-01-01T00:00:00Zx", "1s")"#,
            r#"14-22: Error in function call; Call to function "timeadd" failed: not a valid RFC3339 timestamp: cannot use "x" as timestamp segment., and 1 more"#,
        ),
        (r#"timeadd("9999-12-31T23:59:59Z", "1s")"#, r#""10000-01-01T00:00:00Z""#),
    ]);
}

#[test]
fn collection_functions_check_their_arguments() {
    check(&[
        ("try([1, 2]...)", "1"),
        (
            "can([]...)",
            r#"23-24: Not enough function arguments; Function "can" expects 1 argument(s). Missing value for "expression"., and 1 more"#,
        ),
        (
            "slice([], 3, -1)",
            r#"24-25: Invalid function argument; Invalid value for "start_index" parameter: start index must not be greater than the length of the list., and 1 more"#,
        ),
        (
            "setunion(range(0), [true])",
            r#"14-23: Error in function call; Call to function "setunion" failed: given sets must all have compatible element types., and 1 more"#,
        ),
        (
            r#"coalesce([true, "a"], [1, 2])"#,
            r#"14-23: Error in function call; Call to function "coalesce" failed: all arguments must have the same type., and 1 more"#,
        ),
        (
            "convert({ a = 1, x = 1 }, object({ a = list(number), b = string }))",
            r#"22-23: Invalid function argument; Invalid value for "value" parameter: attribute "b" is required., and 1 more"#,
        ),
        (
            r#"true ? [true, "a"] : [1, 2]"#,
            "21-41: Inconsistent conditional result types; The true and false result expressions must have consistent types. Type mismatch for tuple element 0: The 'true' value is bool, but the 'false' value is number., and 1 more",
        ),
        (
            r#"true ? [1, 2] : ["a", true]"#,
            "21-41: Inconsistent conditional result types; The true and false result expressions must have consistent types. Type mismatch for tuple element 0: The 'true' value is number, but the 'false' value is string., and 1 more",
        ),
        ("true ? { a = 1 } : { b = null, c = true }", r#"{"a":1}"#),
        (
            "true ? 1 : setproduct([1], [])",
            "21-44: Inconsistent conditional result types; The true and false result expressions must have consistent types. The 'true' value is number, but the 'false' value is list of tuple., and 1 more",
        ),
        (
            "index([1, 2], 5)",
            r#"14-20: Error in function call; Call to function "index" failed: key must be between 0 and 2 inclusive., and 1 more"#,
        ),
        (
            "index([1, 2], 1.5)",
            r#"14-20: Error in function call; Call to function "index" failed: invalid key for tuple: value must be a whole number, between -9223372036854775808 and 9223372036854775807., and 1 more"#,
        ),
    ]);
}

#[test]
fn ranges_and_lookups_check_their_arguments() {
    check(&[
        ("range(3, 3, 0)", "[]"),
        (
            "range(1, 3, 0)",
            r#"14-20: Error in function call; Call to function "range" failed: more than 1024 values were generated; either decrease the difference between start and end or use a smaller step., and 1 more"#,
        ),
        (
            r#"lookup({ a = 1 }, "a", null)"#,
            r#"37-41: Invalid function argument; Invalid value for "default" parameter: argument must not be null., and 1 more"#,
        ),
        (
            r#"lookup(convert({ a = 1 }, map(number)), "a", "x")"#,
            r#"60-61: Invalid function argument; Invalid value for "default" parameter: the default value must have the same type as the map elements., and 1 more"#,
        ),
        (
            "contains([null], null)",
            r#"31-35: Invalid function argument; Invalid value for "value" parameter: argument must not be null., and 1 more"#,
        ),
        (
            "coalescelist([1], 2)",
            r#"14-27: Error in function call; Call to function "coalescelist" failed: coalescelist arguments must be lists or tuples., and 1 more"#,
        ),
        ("coalesce(null, true, 1)", "true"),
        (r#"setproduct([1, "x"], ["a"])"#, r#"[["1","a"],["x","a"]]"#),
        (
            "setproduct([1, true], [1])",
            r#"25-26: Invalid function argument; Invalid value for "sets" parameter: all elements must be of the same type., and 1 more"#,
        ),
        (r#"setproduct(convert([1, 10, 2], set(number)), ["a"])"#, r#"[[10,"a"],[1,"a"],[2,"a"]]"#),
        (
            r#"zipmap(["a", null], [1, 2])"#,
            r#"14-21: Error in function call; Call to function "zipmap" failed: keys list has null value at index 1., and 1 more"#,
        ),
        (
            r#"sort(["a", null])"#,
            r#"14-19: Error in function call; Call to function "sort" failed: given list element 1 is null; a null string cannot be sorted., and 1 more"#,
        ),
        (
            r#"join(",", ["a", null], ["b"])"#,
            r#"24-25: Invalid function argument; Invalid value for "lists" parameter: element 1 of list 1 is null; cannot concatenate null values., and 1 more"#,
        ),
        (
            "values(1)",
            r#"14-21: Error in function call; Call to function "values" failed: values() requires a map as the first argument., and 1 more"#,
        ),
        (
            "chunklist([1], 1.5)",
            r#"14-24: Error in function call; Call to function "chunklist" failed: invalid size: value must be a whole number, between -9223372036854775808 and 9223372036854775807., and 1 more"#,
        ),
        (r#"substr("hello", -1, 0)"#, r#""o""#),
        (r#"title("ǆ ა é_é a-b")"#, r#""ǅ ა É_é A-B""#),
        (
            r#"indent(-1, "a")"#,
            r#"14-21: Error in function call; Call to function "indent" failed: panic in function implementation: strings: negative Repeat count., and 1 more"#,
        ),
        (
            r#"setunion("x")"#,
            r#"24-25: Invalid function argument; Invalid value for "first_set" parameter: set of any single type required, but have string., and 1 more"#,
        ),
        (
            r#"parseint("\u200d", 10)"#,
            r#"24-30: Invalid function argument; Invalid value for "number" parameter: cannot parse "\u200d" as a base 10 integer., and 1 more"#,
        ),
    ]);
}

#[test]
fn tasks_inherit_the_secret_blocks_of_their_group_and_job() {
    let secret = |name: &str, path: &str| format!("secret \"{name}\" {{\n path = \"{path}\"\n}}\n");
    let (job, group) =
        (secret("a", "job") + &secret("b", "job"), secret("b", "group") + &secret("c", "group"));
    let task = secret("c", "task");
    let text = format!("job \"j\" {{\n{job}group \"g\" {{\n{group}task \"t\" {{\n{task}}}\n}}\n}}\n");
    let options = Options { given: vec![], undeclared_is_error: true, files: None, mint: &|| [7; 16] };
    let job = jobspec::parse("f", &text, &options).unwrap();
    let secrets = job["TaskGroups"][0]["Tasks"][0]["Secrets"].as_array().unwrap();
    let found: Vec<_> = secrets.iter().map(|one| [&one["Name"], &one["Path"]]).collect();
    assert_eq!(found, [["c", "task"], ["b", "group"], ["a", "job"]]);
}
