//! Literals, operators and built-in functions.

use crate::check_values;

#[test]
fn literals() {
    check_values(
        r#"
        [42, 0600, 0xBadFace, 0, -9223372036854775808] => [42, 384, 195951310, 0, -9223372036854775808]
        [0., 072.40, 1.e+0, 1E3, .25, 0xe+1] => [0, 72.4, 1, 1000, 0.25, 15]
        "\u65e5本\x41\101\t\"" => "日本AA\t\""
        `a\n"` => "a\\n\""
        length("\xff\u00FF") => 3
        {"b": 1, 2: [], true: null, 1.5: {}, "b": 3,} => {true: null, 2: [], 1.5: {}, "b": 3}
        {[]: 1} => error: a value of type list cannot be a key
        1 /* one */ + 2 => 3
        "#,
    );
}

#[test]
fn arithmetic_and_precedence() {
    check_values(
        r#"
        [4 * 5 / 5, 4 * 5 + 2, 4 + 5 * 2, (4 + 5) * 2, 10 - 3 - 2, - -3, +3] => [4, 22, 14, 18, 5, 3, 3]
        [5 / 3, -5 / 3, -5 % 3, 5 % -3, 5 / 2.0, 5.5 % 2] => [1, -1, -2, 2, 2.5, 1.5]
        [9223372036854775807 + 1, -9223372036854775808 / -1] => [-9223372036854775808, -9223372036854775808]
        1.0 / 0 => +Inf
        1 % 0 => error: division by zero
        ["a" + "b" + "a", [1] + [2, 3]] => ["aba", [1, 2, 3]]
        "a" + 1 => error: "+" cannot combine the types string and int
        "a" - "a" => error: "-" cannot combine the types string and string
        -"a" => error: a value of type string cannot have a sign
        [true or false and false, true xor true or true, not true == false] => [true, true, true]
        [undefined else 1 + 2, 1 else 2 + 3, undefined else 2 == 2, null else 1] => [3, 1, true, null]
        job.missing else "a" not in ["a"] => false
        "#,
    );
}

#[test]
fn comparisons() {
    check_values(
        r#"
        [1 is 1.0, 1 is not 2, 1 != 1, 1 < 1.5, 2 <= 2, "a" < "b", "B" >= "a"] => [true, true, false, true, true, true, false]
        [1 is "1", 1 is not "1", "a" < 1, true < false, [1] < [2]] => [undefined, undefined, undefined, undefined, undefined]
        [null is null, "a" is null, [] is not null, undefined is null] => [true, false, true, undefined]
        [[1, [2]] == [1.0, [2]], [1] == ["1"], [1] == [1, 2], [] == {}] => [true, false, false, undefined]
        [{"a": 1, "b": 2} == {"b": 2, "a": 1}, {"a": 1} == {"b": 1}] => [true, false]
        ["" is empty, [1] is empty, {} is not empty, undefined is empty] => [true, false, false, undefined]
        null is empty => error: a value of type null has no length
        [null is defined, job.x is defined, job.x is not defined, not job.id is empty] => [true, false, true, true]
        [[1, 2] contains 2, [1] contains "a", {"a": 1} contains "a", {"a": 1} not contains 1] => [true, false, true, true]
        ["est" in "test", "" in "", "b" not in "test", "\xff" in "a\xff", [1] in [[1]]] => [true, true, true, true, true]
        [1 in undefined, undefined not in [1]] => [undefined, undefined]
        1 in 1 => error: a value of type int cannot contain one of type int
        ["test" matches "e", "test" matches "^e", "TEST" matches "(?i)te" + "st", "A1" not matches "\\d"] => [true, false, true, false]
        job.x matches "a" => undefined
        1 matches "1" => error: "matches" needs two strings, and got int and string
        "a" matches "(" => error: invalid regular expression: missing closing ): `(`
        "#,
    );
}

#[test]
fn undefined_spreads() {
    check_values(
        r#"
        [undefined or true, undefined or false, false or undefined, true or error()] => [true, undefined, undefined, true]
        [undefined and true, undefined and false, true and undefined, false and error()] => [undefined, undefined, undefined, false]
        [undefined xor true, true xor undefined, true xor false] => [undefined, undefined, true]
        [undefined + 5, -undefined, !undefined, undefined == undefined] => [undefined, undefined, undefined, undefined]
        [1 and true, true and 1, not 1] => [undefined, undefined, undefined]
        [job.a.b[1].c, null.a, null[0], null[:], length(undefined)] => [undefined, undefined, undefined, undefined, undefined]
        nowhere => error: "nowhere" is not defined
        "#,
    );
}

#[test]
fn indexes_and_slices() {
    check_values(
        r#"
        [[1, 2][0], [1, 2][-1], [1, 2][2], [1, 2][-3], "abc"[1], {1: "a"}[1.0]] => [1, 2, undefined, undefined, "b", "a"]
        [[1, 2, 3][1:], [1, 2, 3][:1], "abcd"[1:3], "ab"[:], [1][1:1]] => [[2, 3], [1], "bc", "ab", []]
        [[1][0:2], [1, 2][2:1], "a"[-1:]] => [undefined, undefined, undefined]
        {"rule": {"in": 1}}.rule.in => 1
        [1]["a"] => error: a list has no fields, and its index must be of type int, not string
        true.a => error: a value of type bool has no fields or items
        {}[1:] => error: a value of type map cannot be sliced
        "#,
    );
}

#[test]
fn quantifiers() {
    check_values(
        r#"
        [all [] as x { false }, any [] as x { true }, all [1, 2] as x { x > 1 }, any [1, 2] as x { x > 1 }] => [true, false, false, true]
        [any [undefined, true] as x { x }, any [undefined, false] as x { x }] => [true, undefined]
        [all [undefined, false] as x { x }, all [false, undefined] as x { x }, all [1] as x { x }] => [undefined, false, undefined]
        [all [1, 0] as x { 1 / x > 1 }, all undefined as x { true }] => [false, undefined]
        [map [5, 6] as x { x }, map [5, 6] as i, x { i * x }] => [[5, 6], [0, 6]]
        [map {"b": 1, "a": 2} as k { k }, map {"a": 2} as k, v { {k: v} }] => [["a", "b"], [{"a": 2}]]
        [filter [1, 2, 3] as x { x != 2 }, filter {"a": 1, "b": 2} as _, v { v > 1 }] => [[1, 3], {"b": 2}]
        filter [1, "a"] as x { x > 0 } => undefined
        any [1] as x { x is 2 } or filter [1] as x { false } is empty => true
        all "ab" as x { true } => error: a loop needs a list or a map, and got a value of type string
        "#,
    );
}

#[test]
fn built_in_functions() {
    check_values(
        r#"
        [length("é"), length([1]), length({}), keys({"b": 1, "a": 2}), values({"b": 1, "a": 2})] => [2, 1, 0, ["a", "b"], [2, 1]]
        [range(3), range(1, 3), range(1, 5, 2), range(0, -3, -1), range(3, 1), range(-1)] => [[0, 1, 2], [1, 2], [1, 3], [0, -1, -2], [], []]
        range(1, 2, 0) => error: the step of a range cannot be 0
        [int("42"), int("-0x10"), int("010"), int(1.9), int(-1.5), int(true), int("4x"), int([])] => [42, -16, 8, 1, -2, 1, undefined, undefined]
        [float("1.5"), float(2) / 4, float(false), float("inf"), float(null)] => [1.5, 0.5, 0, undefined, undefined]
        [string(1), string(1.5), string(true), string("a"), string([])] => ["1", "1.500000", "true", "a", undefined]
        [bool("T"), bool("0"), bool(2), bool(0.0), bool("yes")] => [true, false, true, false, undefined]
        append(undefined, 1) => error: the function needs a list, and got a value of type undefined
        delete([], 1) => error: the function needs a map, and got a value of type list
        length(1, 2) => error: length cannot be called with 2 arguments
        error("no", 1, ["a"]) => error: no 1 ["a"]
        job.id() => error: job.id is not a function, but of type string
        "#,
    );
}
