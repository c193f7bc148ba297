//! The parameters of a request.

use api::query::Params;

#[test]
fn options_are_read_as_documented() {
    let options = Params::parse("index=7&wait=10s&stale&prefix=a%2Fb").read_options().unwrap();
    assert_eq!(
        (options.index, options.wait_ns, options.stale, &*options.prefix),
        (7, 10_000_000_000, true, "a/b")
    );
    assert_eq!(Params::parse("index=x").read_options().unwrap_err().to_string(), "Invalid index");
    assert_eq!(Params::parse("wait=10").read_options().unwrap_err().to_string(), "Invalid wait time");
    assert!(Params::parse("purge=maybe").flag("purge").is_err());
}
