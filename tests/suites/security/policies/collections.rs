//! The imports `collection`, `collection/lists` and `collection/maps`.

use sentinel::{Policy, Subject};

const START: &str = r#"import "collection"; import "collection/lists" as lists; import "collection/maps"
it = {"a": [{"n": 1}, {"n": 2, "m": {"x": 1, "y": 2}}], "b": {"c": 3}}
long = range(5000)
odd = func(n) { return n % 2 is 1 }
add = func(sum, n) { return sum + n }
deep = func(a, b) { return lists.sort([a, b], deep) }
"#;

fn report(main: &str) -> Option<String> {
    let policy = Policy::parse(&format!("{START}main = {main}")).unwrap();
    policy.evaluate(&mut Subject::default(), 0).err().map(|failure| failure.report("p", true))
}

#[test]
fn each_function_gives_its_value() {
    let truths = r#"collection.filter([1, 2, 3], odd) is [1, 3] and collection.reject({"a": 1, "b": 2}, odd) is [2]
        collection.find(it, func(value, key) { return key is "b" }) is {"c": 3}
        collection.find([2], odd) is not defined
        collection.matches(it.a, {"m": {"x": 1}}) is [it.a[1]]
        collection.reduce([1, 2], add) is 3 and collection.reduce([1, 2], add, 4) is 7
        lists.concat([1], [], [1, 2]) is [1, 1, 2] and lists.sum([1, 2.5]) is 3.5
        lists.difference([1, 2, 3], [1], [3]) is [2] and lists.diff([1]) is [1]
        lists.intersection([2, 1, 2], [2, 3], [1, 2]) is [2] and lists.union([3, 1], [1, 2]) is [3, 1, 2]
        lists.sort([5, 3, 4, 1, 2], compare) is [1, 2, 3, 4, 5]
        lists.sort(["bb", "c", "a"], func(a, b) { return compare(length(a), length(b)) }) is ["c", "a", "bb"]
        maps.get(it, "a.1.m.y") is 2 and maps.get(it, "a.*.n") is [1, 2]
        maps.get(it, "a.2", 0) is 0 and maps.get(it.none, "a", 0) is 0 and maps.get(it, "b.c.d") is not defined
        maps.has(it, "b.c") and not maps.has(it, "a.*.z")
        maps.pick(it, ["a.1.n", "b", "z"]) is {"a": [{"n": 2}], "b": {"c": 3}}
        maps.omit(it, ["a.0", "a.1.m", "b.c"]) is {"a": [{"n": 2}]}
        maps.set({}, "a.b", 1) is {"a": {"b": 1}}
        maps.get(maps.set(it, "a.*.n", 0), "a.*.n") is [0, 0] and it.a[0].n is 1
        maps.unset(it, "a.*") is {"a": [], "b": {"c": 3}} and length(it.a) is 2"#;
    for main in truths.lines() {
        assert_eq!(report(main), None, "{main}");
    }
}

#[test]
fn a_mistake_or_endless_work_is_an_error() {
    for (main, error) in [
        ("collection.filter([1], 1)", "needs a function"),
        ("lists.sum([it])", "needs numbers"),
        (r#"maps.set(it, "a.5", 1)"#, "no item of a list"),
        ("deep(1, 2)", "levels deep"),
        ("collection.filter(long, func(n) { return lists.sum(long) is n })", "steps"),
    ] {
        let report = report(main).unwrap();
        assert!(report.contains(error), "{main}: {report}");
    }
}
