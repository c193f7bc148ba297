//! Entries are read as Nomad's are written, and neither their errors nor their shown forms hold a secret.

use super::{LookUp, Source};
use crate::aws::AddressKind;

#[test]
fn values_may_be_quoted_empty_or_set_apart() {
    let entry = r#" provider = aws region= tag_key="a \"b\" c" tag_value=x=y port=5647 colour=red"#;
    let look_up = LookUp::parse(entry).unwrap();
    let Source::Aws(search) = &look_up.source else { panic!("{look_up}") };
    assert_eq!([&search.region, &search.tag_key, &search.tag_value], ["", "a \"b\" c", "x=y"]);
    assert_eq!(look_up.port, Some(5647));
    assert_eq!(look_up.warnings, ["the provider has no key colour, so it has no effect"]);
}

#[test]
fn an_unknown_kind_of_address_is_the_private_one_with_a_warning() {
    let look_up = LookUp::parse("provider=aws tag_key=a tag_value=b addr_type=private").unwrap();
    assert!(matches!(&look_up.source, Source::Aws(search) if search.kind == AddressKind::PrivateV4));
    assert!(look_up.warnings.concat().ends_with("so private_v4 is used"));
}

#[test]
fn only_known_public_values_are_shown() {
    for (entry, shown) in [
        ("10.0.0.1:4647", "10.0.0.1:4647"),
        ("{{ $all := GetPrivateIP }}", "{{ $all := GetPrivateIP }}"),
        ("exec=/bin/list --token S", "exec=/bin/list <redacted>"),
        ("provider=gce tag_value=a secret=S", "provider=gce tag_value=a secret=<redacted>"),
        (
            "provider=aws tag_key=a tag_value= secret_access_key=S access_key_id=S",
            "provider=aws tag_key=a tag_value= secret_access_key=<redacted> access_key_id=<redacted>",
        ),
        ("provder=aws secret_access_key=S", "<redacted>"),
    ] {
        assert_eq!(LookUp::shown(entry), shown);
    }
}

#[test]
fn an_error_names_the_key_and_no_secret() {
    for (entry, part) in [
        ("provider=azure secret_access_key=SECRET", "provider=azure is not supported; Drover asks"),
        ("provider=aws,secret_access_key=SECRET", "this provider is not supported"),
        ("provider=aws service=ecs", "\"exec=PROGRAM ARGS\""),
        ("provider=aws tag_value=b", "needs tag_key"),
        ("provider=aws tag_key=a", "needs tag_value"),
        ("provider=aws secret_access_key=SECRET", "both access_key_id and"),
        ("provider=aws SECRET", "word 2 of an entry"),
        ("provider=aws session_token=a SECRET==", "word 3 of an entry"),
        ("provider=aws session_token=\"SECRET", "word 2 of an entry"),
        ("provider=aws region=a region=b", "region is given twice"),
        ("provider=aws region=a/b", "region must be"),
        ("provider=gce tag_value=a endpoint=https://a:SECRET@b", "endpoint must be"),
        ("provider=gce tag_value=a port=0", "port must be"),
        ("provider=gce tag_value=a zone_pattern=(", "zone_pattern is not a regular expression"),
        ("provider=gce label_key=a", "both label_key and label_value"),
        ("tag_key=a", "needs provider=aws"),
        ("exec= ", "a program after exec="),
    ] {
        let error = LookUp::parse(entry).err().expect(entry).to_string();
        assert!(
            LookUp::is_one(entry) && error.contains(part) && !error.contains("SECRET"),
            "{entry}: {error}"
        );
    }
}
