//! Calls every function with large, long and shared arguments under a small budget. A new function is covered without
//! being listed.

use std::collections::BTreeMap;

use gotext::budget::{self, Account, Amount, Stop};

use crate::function::{self, FUNCTIONS, Function, Kind};
use crate::value::{MapKind, Value};
use crate::{Template, context, run};

const SMALL: Amount = Amount { bytes: 2 << 20, steps: 30_000 };
/// The budget of one call, of which there are thousands.
const CALL: Amount = Amount { bytes: 1 << 20, steps: 9_000 };
/// Two of these fit that budget as arguments, and their product is nine times the budget.
const LONG: usize = 3_000;

/// A value with 2^60 paths.
fn shared(pair: fn(Value) -> Value) -> Value {
    (0..60).fold(Value::text("x"), |inner, _| pair(inner))
}

fn samples(kind: Kind) -> Vec<Value> {
    let text = Value::text("a".repeat(LONG));
    let long = || text.clone();
    let map = |inner: Value| {
        Value::map([("a".to_owned(), inner.clone()), ("b".to_owned(), inner)].into(), MapKind::Any)
    };
    let record = || Value::record("pair", vec![("Key", long()), ("Value", long())]);
    match kind {
        Kind::Text => {
            let repeated = ["a", "a\n", "$0", "%999999[1]d"].map(|part| part.repeat(LONG / part.len()));
            repeated.into_iter().chain(["", ".*"].map(String::from)).map(Value::text).collect()
        }
        Kind::Int => [1, 1 << 28, i64::MAX, i64::MIN].map(Value::Int).into(),
        Kind::Bool => vec![Value::Bool(true)],
        Kind::Texts => vec![Value::list(vec![long(); LONG]), Value::texts([""; LONG])],
        Kind::List => {
            let tree = shared(|inner| Value::list(vec![inner.clone(), inner]));
            vec![tree, Value::list(vec![long(); LONG / 2]), Value::list(vec![record(); LONG / 2])]
        }
        Kind::Map => {
            let wide: BTreeMap<_, _> = (0..1_000).map(|at| (format!("{at}/a"), long())).collect();
            vec![shared(map), Value::map(wide, MapKind::Any)]
        }
        Kind::Any => vec![long(), Value::Int(1 << 28), samples(Kind::List).remove(0), shared(map)],
    }
}

/// Every combination of samples for the required parameters, and the same with one optional argument.
fn calls(function: &Function, known: &mut BTreeMap<&str, Vec<Value>>) -> Vec<Vec<Value>> {
    let mut longer = |calls: &[Vec<Value>], kind: Kind| -> Vec<Vec<Value>> {
        let samples = known.entry(kind.name()).or_insert_with(|| samples(kind));
        calls
            .iter()
            .flat_map(|call| samples.iter().map(|next| [call, &[next.clone()][..]].concat()))
            .collect()
    };
    let required = function.fixed.iter().fold(vec![Vec::new()], |calls, kind| longer(&calls, *kind));
    let optional = function.more.map(|kind| longer(&required, kind)).unwrap_or_default();
    [required, optional].concat()
}

/// The most memory that this process has held, in bytes. It shows scratch memory, which the budget does not see.
fn peak_memory() -> usize {
    let file = std::fs::OpenOptions::new().read(true).open("/proc/self/status").unwrap();
    let status = std::io::read_to_string(file).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    line.trim_end_matches("kB").trim().parse::<usize>().unwrap() * 1024
}

#[test]
fn no_function_allocates_far_past_the_budget() {
    let (mut refused, mut known) = (0, BTreeMap::new());
    for (name, (function, reading)) in FUNCTIONS.iter() {
        for (at, given) in calls(function, &mut known).iter().enumerate() {
            let call =
                || function::call(*reading, given, || (function.run)(given, &mut context(None, "", "")));
            let (outcome, account) = budget::within(CALL, None, call);
            assert!(account.spent.bytes <= 2 * CALL.bytes, "{name}, call {at}: {account:?}");
            assert!(account.stop.is_none() || outcome.is_err(), "{name}, call {at} returned a part");
            refused += usize::from(account.stop.is_some());
        }
        // Some functions change a map in place.
        if function.fixed.contains(&Kind::Map) {
            known.remove(Kind::Map.name());
        }
        // The other tests of this process add to the peak. The samples that ask for too much ask for 256 MiB or more.
        assert!(peak_memory() < 192 << 20, "{name} took {} bytes", peak_memory());
    }
    assert!(refused > 100, "only {refused} calls reached the budget");
}

fn account(text: &str) -> Account {
    let template = Template::for_task(text, "", "").unwrap();
    let render = || run::run(&template.definitions, Value::Missing, false, &mut context(None, "", ""));
    let (rendered, account) = budget::within(SMALL, None, render);
    assert_eq!(rendered.is_err(), account.stop.is_some(), "{text:.200}: {rendered:.200?}");
    account
}

#[test]
fn what_a_loop_keeps_adds_up() {
    for kept in [
        r#"scratch.Set (print .) (print $text .)"#,
        r#"scratch.Set (print $text .) 1"#,
        r#"scratch.MapSet "m" (print .) (print $text .)"#,
        r#"$_ := sprig_set $map (print .) (print $text .)"#,
        r#"$list = sprig_append $list (print $text .)"#,
        r#"$list = sprig_list $list (toUpper "a") (print $text)"#,
        r#"nomadVar (print .)"#,
        r#"$text"#,
    ] {
        let start =
            r#"{{ $text := sprig_repeat 100000 "a" }}{{ $map := sprig_dict }}{{ $list := sprig_list }}"#;
        let account = account(&format!("{start}{{{{ range loop 1000 }}}}{{{{ {kept} }}}}{{{{ end }}}}"));
        assert_eq!(account.stop, Some(Stop::Bytes(SMALL.bytes)), "{kept}");
    }
}

#[test]
fn long_parts_of_an_action_count_each_time() {
    for body in [
        format!("{{{{ and {} }}}}", "1 ".repeat(1_000)),
        format!("{{{{ 1 {} }}}}", "| not ".repeat(1_000)),
        format!("{{{{ ${} }}}}", ".a".repeat(1_000)),
        format!("{{{{ ${0} := 1 }}}}{{{{ ${0} }}}}", "a".repeat(2_000_000)),
        "{{ containsAll $list $list }}".to_owned(),
        "{{ sprig_without $list -1 }}".to_owned(),
    ] {
        let account = account(&format!(
            "{{{{ $list := sprig_until 200 }}}}{{{{ range loop 100 }}}}{body}{{{{ end }}}}"
        ));
        assert!(account.stop.is_some(), "{body:.40}: {account:?}");
    }
}
