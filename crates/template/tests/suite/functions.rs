//! Functions and fields that need a cluster, Consul or Vault, with the answers that these give.

use serde_json::{Value, json};
use template::{Backends, Instance, Options, Remote, Rendered, Secrets, Source, Template, Variable};

struct Cluster;

impl Source for Cluster {
    fn variable(&self, _: &str, path: &str) -> Option<Option<Variable>> {
        let items = [("a".to_owned(), "1".to_owned())].into();
        Some(Some(Variable {
            path: path.into(),
            items,
            modify_time: 86_400_000_000_000,
            ..Variable::default()
        }))
    }
    fn service(&self, _: &str, name: &str) -> Option<Vec<Instance>> {
        let tagged = |tag: &str| Instance { id: tag.into(), tags: vec![tag.into()], ..Instance::default() };
        (name == "db").then(|| ["blue", "green", "v1.2"].map(tagged).into())
    }
    fn backends(&self) -> Backends {
        Backends { consul: true, lends_token: false, secrets: Secrets::Vault }
    }
    fn remote(&self, request: &Remote) -> Option<Result<Value, String>> {
        Some(Ok(match request {
            Remote::Vault(read) if read.writes() => {
                json!({"data": {"certificate": "C", "ca_chain": ["A", "B"]}})
            }
            Remote::Vault(_) => json!({"data": {"large": 1_234_567.5, "small": 0.5, "whole": u64::MAX}}),
            Remote::Consul(_) => json!([{
                "Node": {"Meta": {"rack": "r1"}, "TaggedAddresses": {"wan": "192.0.2.1"}},
                "Service": {
                    "Weights": {"Passing": 7, "Warning": 2},
                    "TaggedAddresses": {"lan": {"Address": "192.0.2.2", "Port": 80}},
                },
                "Checks": [{"Name": "alive", "Status": "passing"}],
            }]),
        }))
    }
}

fn render(text: &str) -> Rendered {
    let options =
        Options { namespace: "default", region: "global", error_on_missing_key: false, denied: &[] };
    Template::for_task(text, "", "").expect("the template is valid").render(&Cluster, options)
}

#[track_caller]
fn gives(text: &str, expected: &str) {
    let rendered = render(text);
    assert!(rendered.missing.is_empty(), "{:?}", rendered.missing);
    assert_eq!(rendered.text.map(String::from_utf8), Ok(Ok(expected.to_owned())));
}

#[test]
fn a_tag_narrows_a_service_before_instances_are_chosen() {
    gives("{{ range nomadService `blue.db` }}{{ .ID }}{{ end }}", "blue");
    gives("{{ len (nomadService `v1.2.db@global`) }} {{ len (nomadService `red.db`) }}", "1 0");
    gives("{{ range loop 8 }}{{ len (nomadService 1 (print .) `green.db`) }}{{ end }}", "11111111");
}

#[test]
fn a_variable_is_reached_from_its_items() {
    gives(
        "{{ with nomadVar `p` }}{{ .Parent.Items | toJSON }}{{ .ItemsMap | toJSON }}{{ end }}",
        r#"{"a":"1"}{"a":"1"}"#,
    );
    gives("{{ with nomadVar `p` }}{{ .a.Parent.Items.a }} {{ .Parent.Metadata.Path }}{{ end }}", "1 p");
    gives(
        "{{ with (nomadVar `p`).Metadata.ModifyTime }}{{ . }} {{ .Time.Unix }} {{ .Time.Format `Jan 02` }}{{ end }}",
        "1970-01-02 00:00:00 +0000 UTC 86400 Jan 02",
    );
}

#[test]
fn a_service_of_consul_has_all_its_fields() {
    let fields = "{{ .Weights.Passing }} {{ .NodeMeta.rack }} {{ .NodeTaggedAddresses.wan }} \
                  {{ .ServiceTaggedAddresses.lan.Port }} {{ range .Checks }}{{ .Name }}{{ end }}";
    gives(&["{{ range service `web` }}", fields, "{{ end }}"].concat(), "7 r1 192.0.2.1 80 alive");
}

#[test]
fn a_certificate_is_issued_without_arguments_and_its_blocks_end_their_lines() {
    gives(
        "{{ with pkiCert `pki/issue/r` }}{{ .Cert }}{{ range .CAChain }}{{ . }}{{ end }}{{ end }}",
        "C\nA\nB\n",
    );
}

#[test]
fn numbers_of_vault_keep_their_text() {
    gives("{{ with secret `s` }}{{ .Data.large }} {{ .Data.small | add 1 }}{{ end }}", "1234567.5 1.5");
    gives(
        "{{ (secret `s`).Data | toJSON }}",
        r#"{"large":1234567.5,"small":0.5,"whole":18446744073709551615}"#,
    );
}

#[test]
fn a_defined_template_gives_a_text_and_cannot_call_itself_for_ever() {
    gives("{{ define `w` }}a{{ . }}{{ end }}<{{ executeTemplate `w` `b` | toUpper }}>", "<AB>");
    let endless = render("{{ define `w` }}{{ executeTemplate `w` }}{{ end }}{{ executeTemplate `w` }}");
    assert!(endless.text.unwrap_err().to_string().contains("exceeded maximum template depth"));
}

#[test]
fn files_to_write_are_listed_and_count_against_the_budget() {
    let files = render("{{ `x` | writeToFile `/local/f` `` `` `0600` `append,newline` }}").files;
    assert_eq!(
        (files[0].path.as_str(), files[0].append, &files[0].content[..]),
        ("/local/f", true, &b"x\n"[..])
    );
    assert!(render("{{ range loop 2000 }}{{ writeToFile `f` `` `` `0600` `x` }}{{ end }}").text.is_err());
}

#[test]
fn changes_of_case_keep_punctuation_and_doubled_separators() {
    for (text, snake, camel) in [
        ("HTTPServer", "http_server", "Httpserver"),
        ("NoHTTPS", "no_https", "NoHTTPS"),
        ("GO PATH", "go_path", "GoPath"),
        ("HTTP20xOK", "http_20x_ok", "Http20xOK"),
        ("Duration2m3s", "duration_2m3s", "Duration2m3s"),
        ("Bld4Floor3rd", "bld4_floor_3rd", "Bld4Floor3rd"),
        ("a/b/c.tar.gz", "a/b/c.tar.gz", "A/b/c.tar.gz"),
        ("_a__b-", "_a__b_", "_A_B-"),
        ("a.-b", "a.-b", "A.B"),
        ("a+b=c", "a_+_b_=_c", "A+b=c"),
        ("Hello, wörld", "hello,_wörld", "Hello,Wörld"),
    ] {
        gives(&format!("{{{{ sprig_snakecase `{text}` }}}}"), snake);
        gives(&format!("{{{{ sprig_camelcase `{text}` }}}}"), camel);
    }
    gives("{{ sprig_kebabcase ` a_ B` }}", "-a--b");
}

#[test]
fn a_text_is_not_taken_for_the_start_or_end_of_a_yaml_document() {
    gives("{{ toYAML `---` }} {{ toYAML `...` }} {{ toYAML `--a` }}", "'---' '...' --a");
}

#[test]
fn a_block_of_yaml_states_its_margin_and_has_no_space_at_a_lines_end() {
    gives(r#"{{ toYAML " a b\n" }}"#, "|2\n   a b");
    gives(r#"{{ toYAML (sprig_dict "k" (sprig_dict "l" "\na")) }}"#, "k:\n  l: |2-\n\n    a");
    gives(r#"{{ toYAML "a \nb" }} {{ toYAML "a\nb " }}"#, r#""a \nb" "a\nb ""#);
}

#[test]
fn refused_functions_are_found_without_a_render() {
    let text = "plugin [[ if false ]][[ peerings ]][[ end ]][[ `connect` | sprig_shuffle | toUpper ]]";
    let found = Template::refused_in(text, "[[", "]]").unwrap();
    assert_eq!(Vec::from_iter(found.keys().copied()), ["peerings", "sprig_shuffle"]);
    assert!(render("{{ peerings }}").text.unwrap_err().to_string().ends_with(found["peerings"]));
    let scoped =
        Template::refused_in("service?ns=a {{ key `b` }} {{ range nodes `?ns=a` }}{{ end }}", "", "");
    assert_eq!(scoped.unwrap().into_keys().collect::<Vec<_>>(), ["nodes"]);
    assert!(Template::refused_in("{{ nosuch }}", "", "").is_err());
}
