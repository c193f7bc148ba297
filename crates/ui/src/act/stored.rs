//! Saves and deletes variables and the objects of the administration pages.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{number, require_typed_name, send, unknown};
use crate::call::variable_target;
use crate::page::administration::kinds::{Input, Kind, text_of};
use crate::page::variable;
use crate::{Call, Context, Interrupt, url};

/// Writes the posted variable below `prefix`, unless it has changed since the form was opened.
pub(super) fn save_variable(cx: &Context, prefix: &str) -> Result<String, Interrupt> {
    let (namespace, index) = (cx.field("namespace"), number::<u64>(cx, "index")?);
    let path = match cx.field("path").trim().trim_matches('/') {
        "" => return Err(Interrupt::invalid("A path or name is required.")),
        path if path.contains("//") => return Err(Interrupt::invalid("A path cannot contain “//”.")),
        path => format!("{prefix}{path}"),
    };
    let before = if index == 0 { None } else { variable::read(cx, &format!("{path}@{namespace}"))?.items };
    let mut items = BTreeMap::new();
    for (key, value) in variable::posted_items(cx).into_iter().filter(|item| *item != Default::default()) {
        if key.is_empty() || items.contains_key(&key) {
            return Err(Interrupt::invalid("Every value needs a key of its own."));
        }
        // A text area loses the kind of line break, so a value that looks the same is kept as it was.
        let stored = before.as_ref().and_then(|items| items.get(&key));
        let unchanged = stored.filter(|stored| stored.replace("\r\n", "\n").replace('\r', "\n") == value);
        items.insert(key, unchanged.cloned().unwrap_or(value));
    }
    let body = json!({ "Namespace": namespace, "Path": path, "Items": items });
    match send(cx, Call::put(format!("{}&cas={index}", variable_target(&namespace, &path)), &body)) {
        // The body of a conflict holds the other values, which the viewer has not asked to see.
        Err(Interrupt::Refused(409, _)) => {
            let why = if index == 0 { "already exists" } else { "is locked or was changed in the meantime" };
            Err(Interrupt::Refused(409, format!("Nothing was saved, because {path} {why}.")))
        }
        sent => sent.map(|_| url::variable(&namespace, &path)),
    }
}

pub(super) fn delete_variable(cx: &Context, name: &str) -> Result<String, Interrupt> {
    let (path, namespace) = cx.url.scoped(name);
    require_typed_name(cx, path)?;
    match send(cx, Call::delete(variable_target(namespace, path))) {
        Err(Interrupt::Refused(409, _)) => Err(Interrupt::Refused(409, format!("{path} is locked."))),
        sent => sent.map(|_| "/ui/variables".to_owned()),
    }
}

pub(super) fn administer(cx: &Context, plural: &str, id: &str, verb: &str) -> Result<String, Interrupt> {
    let kind = Kind::named(plural).ok_or_else(|| unknown(cx))?;
    // The stored object is the basis, so that fields without an input stay as they are.
    let object: serde_json::Map<_, _> =
        if id == "new" { Default::default() } else { cx.ask(Call::get(kind.target(id)))? };
    let object = Value::Object(object);
    match verb {
        "save" => save(cx, kind, object, id == "new"),
        "delete" => {
            require_typed_name(cx, kind.name_of(&object))?;
            send(cx, Call::delete(kind.target(id))).map(|_| kind.list_url())
        }
        _ => Err(unknown(cx)),
    }
}

pub(super) fn intention(cx: &Context, verb: &str) -> Result<String, Interrupt> {
    use crate::page::intentions::{API, URL};
    let [source, destination] =
        ["source", "destination"].map(|name| crate::url::encode(cx.field(name).trim()));
    let target = format!("{API}/exact?source={source}&destination={destination}");
    let call = match verb {
        "save" => Call::put(
            target,
            &json!({ "Action": cx.field("verdict"), "SourceOwner": cx.field("owner").trim(), "Description": cx.field("description") }),
        ),
        "delete" => Call::delete(target),
        _ => return Err(unknown(cx)),
    };
    send(cx, call).map(|_| URL.to_owned())
}

fn save(cx: &Context, kind: &Kind, mut object: Value, is_new: bool) -> Result<String, Interrupt> {
    for (name, _, input) in kind.fields {
        let text = cx.field(name);
        let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
        object[name] = match input {
            Input::Once if !is_new || text.is_empty() => continue,
            Input::Names => names.collect(),
            Input::Links => names.map(|name| json!({ "Name": name })).collect(),
            Input::Text => json!(text),
            _ => json!(text.trim()),
        };
    }
    let id = text_of(&object[kind.id]);
    if is_new && kind.id == "Name" {
        if id.is_empty() {
            return Err(Interrupt::invalid("A name is required."));
        }
        // The API would replace an object of the same name.
        match cx.answers.text(Call::get(kind.target(&id))) {
            Ok(_) => {
                return Err(Interrupt::Refused(409, format!("The {} “{id}” already exists.", kind.singular)));
            }
            Err(Interrupt::Refused(404, _)) => {}
            Err(other) => return Err(other),
        }
    }
    let saved: Value =
        serde_json::from_str(cx.answers.text(Call::put(kind.target(&id), &object))?).unwrap_or_default();
    Ok(match saved["AccessorID"].as_str().filter(|_| is_new) {
        Some(accessor) => format!("{}/{accessor}?secret=show", kind.list_url()),
        None => kind.list_url(),
    })
}
