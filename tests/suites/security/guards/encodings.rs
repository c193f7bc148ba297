//! Every kind of file that people write is read as their editors and shells save it.

use std::fs::{self, File};

use crate::setups::agent::{Agent, Done, drover, job};

/// It stands for a word that differs with each encoding, so that no check sees what an earlier run has stored.
const WORD: &str = "WORD";
const JOB: &str = r#"variable "note" { default = "café WORD" }
job "a" {
  type = "batch"
  meta { note = var.note }
  group "g" {
    task "t" {
      driver = "raw_exec"
      config { command = "/bin/true" }
    }
  }
}
"#;
const CONTEXT: &str = "home/drover/contexts/a.json";
const SHOWN: &str = "café WORD";

type Encode = fn(&str) -> Vec<u8>;

const ENCODINGS: [(&str, Encode); 5] = [
    ("plain", |text| text.into()),
    ("marked", |text| format!("\u{feff}{text}").into()),
    ("little", |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()),
    ("big", |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect()),
    ("unmarked", |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect()),
];

/// The file, its text, and the commands of which the first reads the file and the last shows its value. The file is
/// also the standard input.
const KINDS: [(&str, &str, &str); 22] = [
    ("job.hcl", JOB, "job run -output job.hcl"),
    ("stdin", JOB, "job run -output -"),
    ("job.json", r#"{"ID": "café WORD"}"#, "job run -output job.json"),
    ("a.vars", "note = \"café WORD\"\n", "job run -output -var-file a.vars other.hcl"),
    ("note.txt", SHOWN, "job run -output reads.hcl"),
    ("fmt.hcl", "a=\"café WORD\"\n", "fmt -list=false -write=false fmt.hcl"),
    ("stdin", "a=\"café WORD\"\n", "fmt -"),
    ("acl.hcl", "# café WORD\nnode { policy = \"read\" }\n", "acl policy apply a acl.hcl;acl policy info a"),
    ("stdin", "# café WORD\nnode { policy = \"read\" }\n", "acl policy apply b -;acl policy info b"),
    (
        "a.sentinel",
        "# café WORD\nmain = true\n",
        "sentinel apply -scope submit-job a a.sentinel;sentinel read a",
    ),
    (
        "space.hcl",
        "name = \"a\"\ndescription = \"café WORD\"\n",
        "namespace apply space.hcl;namespace status a",
    ),
    (
        "space.json",
        r#"{"Name": "b", "Description": "café WORD"}"#,
        "namespace apply -json space.json;namespace status b",
    ),
    (
        "quota.hcl",
        "name = \"a\"\ndescription = \"café WORD\"\n",
        "quota apply quota.hcl;operator api -X GET /v1/quota/a",
    ),
    (
        "pool.hcl",
        "node_pool \"a\" {\n  description = \"café WORD\"\n}\n",
        "node pool apply pool.hcl;node pool info a",
    ),
    (
        "pool.json",
        r#"{"Name": "b", "Description": "café WORD"}"#,
        "node pool apply -json pool.json;node pool info b",
    ),
    ("var.hcl", "items { a = \"café WORD\" }\n", "var put -out=json -force a @var.hcl"),
    ("var.json", r#"{"Items": {"a": "café WORD"}}"#, "var put -out=json -force a @var.json"),
    ("value.txt", SHOWN, "var put -out=json -force a a=@value.txt"),
    ("stdin", SHOWN, "var put -out=json -force a a=-"),
    (CONTEXT, r#"{"addresses": ["ADDRESS"], "token": "café WORD"}"#, "context env a"),
    // These two show their value in an error.
    ("volume.hcl", "type = \"café WORD\"\n", "volume create volume.hcl"),
    ("agent.json", r#"{"café WORD": 1}"#, "config validate agent.json"),
];

struct Desk {
    agent: Agent,
    token: String,
}

impl Desk {
    fn new() -> Desk {
        let agent = Agent::start(&["-dev", "-client=false"], "acl { enabled = true }");
        let token = crate::setups::agent::eventually("the first token", || {
            Some(agent.run(&["acl", "bootstrap", "-t", "{{.SecretID}}"]))
                .filter(|done| done.exit() == Some(0))
        });
        let desk = Desk { token: token.text().trim().to_owned(), agent };
        desk.write("other.hcl", JOB.replace(SHOWN, "other").as_bytes());
        desk.write("reads.hcl", JOB.replace("var.note", "file(\"note.txt\")").as_bytes());
        desk.write("stdin", b"");
        desk
    }

    fn write(&self, file: &str, bytes: &[u8]) {
        let path = self.agent.dir.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.agent.dir.path().join(file)).unwrap()
    }

    fn run(&self, line: &str) -> Done {
        let dir = self.agent.dir.path();
        let mut command = drover(dir);
        command.args(line.split(' ')).current_dir(dir).stdin(File::open(dir.join("stdin")).unwrap());
        command.env("XDG_CONFIG_HOME", dir.join("home"));
        if !line.starts_with("context") {
            command.env("NOMAD_ADDR", &self.agent.address).env("NOMAD_TOKEN", &self.token);
        }
        Done(command.output().unwrap())
    }

    /// All that the commands print.
    fn said(&self, lines: &str) -> String {
        lines.split(';').map(|line| self.run(line)).map(|done| done.text() + &done.errors()).collect()
    }
}

#[test]
fn every_kind_of_file_is_read_in_every_encoding() {
    let (desk, mut faults) = (Desk::new(), Vec::new());
    for (file, text, lines) in KINDS {
        for (name, encode) in ENCODINGS {
            desk.write(file, &encode(&text.replace(WORD, name).replace("ADDRESS", &desk.agent.address)));
            let said = desk.said(lines);
            if !said.contains(&SHOWN.replace(WORD, name)) || said.contains(['\u{feff}', '\0']) {
                faults.push(format!("{lines}, {name}: {said}"));
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn another_encoding_is_refused_with_the_name_of_its_file() {
    let desk = Desk::new();
    for (file, text, lines) in KINDS {
        let latin_1 = Vec::from_iter(text.chars().map(|letter| u8::try_from(letter).unwrap()));
        desk.write(file, &latin_1);
        let error = desk.run(lines.split(';').next().unwrap()).failed(1);
        let has_name = error.contains(file) || file == "stdin" && error.contains("standard input");
        assert!(has_name && error.contains("not valid UTF-8"), "{lines}: {error}");
    }
}

#[test]
fn certificates_keys_and_tokens_are_read_in_every_encoding() {
    let desk = Desk::new();
    desk.run("tls ca create").ok();
    let [ca, key] = ["nomad-agent-ca.pem", "nomad-agent-ca-key.pem"].map(|file| desk.read(file));
    let backup_key = "0123456789abcdef0123456789abcdef\r\n";
    desk.write("plain.key", backup_key.as_bytes());
    desk.run("operator snapshot save -key-file plain.key a.snap").ok();
    for (name, encode) in ENCODINGS {
        for (file, text) in
            [("ca.pem", &*ca), ("key.pem", &key), ("backup.key", backup_key), ("token", &desk.token)]
        {
            desk.write(file, &encode(text));
        }
        desk.run(&format!("tls cert create -server -region {name} -ca ca.pem -key key.pem")).ok();
        desk.run("operator snapshot restore -dry-run -key-file backup.key a.snap").ok();
        desk.run(&format!("context add -token-file token {name} {}", desk.agent.address)).ok();
        assert!(desk.read(&format!("home/drover/contexts/{name}.json")).contains(&desk.token));
    }
}

#[test]
fn fmt_writes_utf_8_and_a_payload_stays_as_it_is() {
    let desk = Desk::new();
    let wide = ENCODINGS[2].1("a = 1\n");
    desk.write("a.hcl", &wide);
    let mut parent: serde_json::Value = serde_json::from_str(&job("a", "batch", "true", "")).unwrap();
    parent["Job"]["ParameterizedJob"] = serde_json::json!({ "Payload": "required" });
    desk.write("job.json", parent.to_string().as_bytes());
    desk.run("job run job.json").ok();
    desk.run("job dispatch -detach a a.hcl").ok();
    assert!(desk.run("job inspect a/").ok().contains("//5hACAAPQAgADEACgA="));

    desk.run("fmt -check a.hcl").failed(1);
    desk.run("fmt a.hcl").ok();
    assert_eq!(desk.read("a.hcl"), "a = 1\n");
}

#[test]
fn an_empty_file_is_refused_or_warned_of() {
    let desk = Desk::new();
    desk.run("var put a a=1 b=2").ok();
    for bytes in [&b""[..], b"\xff\xfe"] {
        desk.write("empty.hcl", bytes);
        for (line, exit, cause) in [
            ("acl policy apply a empty.hcl", 0, "Warning: the policy has no rules"),
            ("var put -merge a a=@empty.hcl", 0, "Warning: The input for \"a\" is empty"),
            ("acl bootstrap empty.hcl", 1, "Warning: The file with the secret is empty"),
            ("var put -force a @empty.hcl", 1, "Items"),
            ("sentinel apply -scope submit-job a empty.hcl", 1, "main"),
            ("namespace apply empty.hcl", 1, "invalid name"),
            ("quota apply empty.hcl", 1, "invalid name"),
            ("node pool apply empty.hcl", 1, "Missing node_pool"),
            ("volume create empty.hcl", 1, "type of a volume"),
        ] {
            let error = desk.run(line).failed(exit);
            assert!(error.contains(cause), "{line}: {error}");
        }
    }
}
