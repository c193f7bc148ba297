//! Durations as Go reads and writes them.

use model::go_duration::{format, parse};

#[test]
fn parses_and_prints_as_go_does() {
    let table: &[(&str, i64, &str)] = &[
        ("0", 0, "0s"),
        ("+0", 0, "0s"),
        ("-0s", 0, "0s"),
        ("1.s", 1_000_000_000, "1s"),
        ("+1s", 1_000_000_000, "1s"),
        ("-1s", -1_000_000_000, "-1s"),
        ("1.5h", 5_400_000_000_000, "1h30m0s"),
        ("30m1h", 5_400_000_000_000, "1h30m0s"),
        ("1h1h", 7_200_000_000_000, "2h0m0s"),
        ("1us", 1_000, "1µs"),
        ("1µs", 1_000, "1µs"),
        ("1μs", 1_000, "1µs"),
        ("0.9ns", 0, "0s"),
        ("1.9ns", 1, "1ns"),
        ("100ms", 100_000_000, "100ms"),
        ("3.14159265358979s", 3_141_592_653, "3.141592653s"),
        ("-9223372036854775808ns", i64::MIN, "-2562047h47m16.854775808s"),
        ("2562047h47m16.854775807s", i64::MAX, "2562047h47m16.854775807s"),
        ("0.9223372036854775807h", 3_320_413_933_267, "55m20.413933267s"),
        ("0.100000000000000000000h", 360_000_000_000, "6m0s"),
        ("0.3333333333333333333h", 1_200_000_000_000, "20m0s"),
        ("0.830103483285477580700h", 2_988_372_539_827, "49m48.372539827s"),
        ("-.5m", -30_000_000_000, "-30s"),
        ("+.25h", 900_000_000_000, "15m0s"),
        ("1m1ms1us1ns", 60_001_001_001, "1m0.001001001s"),
        ("12h34m56.789s", 45_296_789_000_000, "12h34m56.789s"),
        ("720h", 2_592_000_000_000_000, "720h0m0s"),
        ("7.ms", 7_000_000, "7ms"),
        ("1.5µs", 1_500, "1.5µs"),
    ];
    for (text, ns, printed) in table {
        assert_eq!(parse(text), Ok(*ns), "{text}");
        assert_eq!(format(*ns), *printed, "{text}");
    }
}

#[test]
fn invalid_durations_get_gos_errors() {
    let table: &[(&str, &str)] = &[
        ("", r#"time: invalid duration """#),
        ("1", r#"time: missing unit in duration "1""#),
        ("-", r#"time: invalid duration "-""#),
        (".s", r#"time: invalid duration ".s""#),
        ("+-1s", r#"time: invalid duration "+-1s""#),
        ("1 s", r#"time: unknown unit " s" in duration "1 s""#),
        ("1h,30m", r#"time: unknown unit "h," in duration "1h,30m""#),
        ("2d", r#"time: unknown unit "d" in duration "2d""#),
        ("1.1.1s", r#"time: missing unit in duration "1.1.1s""#),
        ("1e3s", r#"time: unknown unit "e" in duration "1e3s""#),
        ("9223372036854775808ns", r#"time: invalid duration "9223372036854775808ns""#),
        ("-9223372036854775809ns", r#"time: invalid duration "-9223372036854775809ns""#),
        ("9223372036.854775808s", r#"time: invalid duration "9223372036.854775808s""#),
        ("99999999999999999999s", r#"time: invalid duration "99999999999999999999s""#),
        ("1é", r#"time: unknown unit "\xc3\xa9" in duration "1\xc3\xa9""#),
        ("1s\n", r#"time: unknown unit "s\x0a" in duration "1s\x0a""#),
        ("1h30", r#"time: missing unit in duration "1h30""#),
        ("infinity", r#"time: invalid duration "infinity""#),
    ];
    for (text, message) in table {
        assert_eq!(parse(text).map_err(|e| e.to_string()), Err((*message).to_owned()), "{text}");
    }
}

#[test]
fn prints_single_values() {
    for (ns, printed) in [
        (1, "1ns"),
        (999, "999ns"),
        (1_010, "1.01µs"),
        (9_999_999, "9.999999ms"),
        (59_999_999_999, "59.999999999s"),
        (3_600_000_000_001, "1h0m0.000000001s"),
        (86_400_000_000_000, "24h0m0s"),
        (-604_800_000_000_000, "-168h0m0s"),
        (-12_345, "-12.345µs"),
    ] {
        assert_eq!(format(ns), printed);
        assert_eq!(parse(printed), Ok(ns));
    }
}
