//! The five imports.

use crate::{check_values, output, report};

#[test]
fn strings() {
    check_values(
        r#"
        [strings.has_prefix("ab", "a"), strings.has_suffix("ab", "a"), strings.has_prefix(job.x, "a")] => [true, false, undefined]
        [strings.trim_prefix("aab", "a"), strings.trim_suffix("abb", "b"), strings.trim_suffix("a", "ba")] => ["ab", "ab", "a"]
        [strings.trim("!1a!b1", "1!"), strings.trim_left("éaé", "é"), strings.trim_right("aba", "a")] => ["a!b", "aé", "ab"]
        [strings.trim_space(" \ta b\n"), strings.to_lower("FoÖ"), strings.to_upper("Foö")] => ["a b", "foö", "FOÖ"]
        [strings.split("a,,b,", ","), strings.split("", ","), strings.split("aé", ""), strings.split([1], ",")] => [["a", "", "b", ""], [""], ["a", "é"], [1]]
        strings.split("a\xffb", "\xff") => ["a", "b"]
        [strings.join([["a", 1], 1.01, true, []], ", "), strings.join([], ",")] => ["a, 1, 1.01, true", ""]
        strings.join([{}], "") => error: the function needs strings, numbers, booleans or lists of them, and got a value of type map
        [strings.replace("aaa", "a", "bc"), strings.replace("aaa", "a", "", 2), strings.replace("a", "a", "b", 0)] => ["bcbcbc", "a", "a"]
        strings.replace("ab", "", "-") => "-a-b-"
        strings.to_lower(1) => error: the function needs a string, and got a value of type int
        strings.reverse("a") => error: strings.reverse is not a function, but of type undefined
        strings => error: "strings" is an import, which is not a value
        "#,
    );
}

#[test]
fn time() {
    check_values(
        r#"
        map ["year", "month", "day", "hour", "minute", "second"] as f { time.now[f] } => [2019, 11, 16, 1, 20, 30]
        [time.now.weekday, time.now.weekday_name, time.now.month_name, time.now.zone_string] => [6, "Saturday", "November", "+00:00"]
        [time.now.unix, time.now.unix_nano, time.hour / time.second, time.day] => [1573867230, 1573867230500000000, 3600, undefined]
        map [time.load("2019-11-16T01:20:30-08:00")] as t { [t.hour, t.zone, t.zone_string, t.add(time.hour).hour] } => [[1, -28800, "-08:00", 2]]
        [time.now.after(1573867230), time.now.before("2019-11-16T01:20:31Z"), time.now.equal(time.now)] => [true, true, true]
        [time.load(0).equal("1970-01-01T01:00:00+01:00"), time.load(0).sub(2), time.load(1.5).unix_nano] => [true, -2000000000, 1500000000]
        [time.load("3000-01-01T00:00:00Z").add(-1).year, time.now.before("3000-01-01T00:00:00Z")] => [2999, true]
        time.load(job.x).after(time.now) => undefined
        time.load("2019-11-16") => error: "2019-11-16" is not a time, a number of seconds or a text in RFC 3339
        "#,
    );
}

#[test]
fn units_types_and_json() {
    check_values(
        r#"
        [units.kilobyte, units.gigabyte / units.megabyte, units.petabyte / units.terabyte] => [1024, 1024, 1024]
        map [true, "", 1, 1.0, null, undefined, [], {}] as v { types.type_of(v) } => ["bool", "string", "int", "float", "null", "undefined", "list", "map"]
        json.unmarshal(`{"FooBar": [1, 2.5, null, ""], "b": {}}`) => {"FooBar": [1, 2.5, null, ""], "b": {}}
        json.marshal({"a": [1.5, undefined, null, "\n"], "b": undefined, 1: true}) => "{\"1\":true,\"a\":[1.5,null,\"\\n\"]}"
        [json.valid("[1]"), json.valid("[1"), json.marshal(undefined)] => [true, false, undefined]
        json.unmarshal("[1") => error: invalid JSON: EOF while parsing a list at line 1 column 2
        json.marshal([length]) => error: JSON cannot hold the value func
        "#,
    );
}

#[test]
fn an_import_has_one_name_which_only_inner_scopes_may_reuse() {
    assert_eq!(report("import \"units\" as u\nunits = 1\nmain = u.kilobyte > units"), None);
    assert_eq!(output("print(map [{\"hour\": 1}] as time { time.hour })"), "[1]");
    assert_eq!(
        output("time = 1"),
        "error: \"time\" is an import or a named function, and cannot be assigned"
    );
}
