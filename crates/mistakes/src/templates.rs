//! Checks the syntax and the calls of the templates whose text is in the job.

use model::job::Template as Block;
use template::{Call, Template, TemplateError, env_file};

use crate::TaskReview;

/// What a variable has beside its keys.
const METHODS: [&str; 6] = ["ItemsMap", "Keys", "Metadata", "Parent", "Tuples", "Values"];

/// # Errors
/// The message for the task's event.
pub fn has_one_text(block: &Block) -> Result<(), &'static str> {
    let has_both = !block.source_path.is_empty() && !block.embedded_tmpl.is_empty();
    if has_both { Err("template: cannot specify both 'source' and 'contents'") } else { Ok(()) }
}

impl TaskReview<'_, '_> {
    pub(crate) fn templates(&mut self) {
        for (position, block) in self.task.templates.iter().enumerate() {
            self.template(block, &format!("template:{}", position + 1));
        }
    }

    fn template(&mut self, block: &Block, step: &str) {
        let (text, name) = (&block.embedded_tmpl, &block.dest_path);
        if let Err(why) = has_one_text(block) {
            return self.fatal(&[step, "source"], || format!("{why}; remove source or data"));
        }
        if name.ends_with('/') {
            self.warn(&[step, "destination"], || {
                format!("the destination {name:?} needs the name of a file")
            });
        }
        let [left, right] =
            [&block.left_delim, &block.right_delim].map(|given| given.as_deref().unwrap_or_default());
        if !text.contains(if left.is_empty() { "{{" } else { left }) {
            if block.envvars
                && let Err(why) = env_file::read(text)
            {
                self.fatal(&[step, "data"], || {
                    format!("the template {name:?} has env = true, so its lines must be NAME=value: {why}")
                });
            }
            return;
        }
        match &Template::for_task(text, left, right) {
            Ok(template) => template.calls().into_iter().for_each(|call| self.call(call, block, step)),
            Err(
                error @ (TemplateError::Syntax { line, problem }
                | TemplateError::Execution { line, problem, .. }),
            ) => self.fatal(&[step, &format!("data:{line}")], || {
                let advice = match error.similar_function() {
                    Some(meant) => format!("; did you mean {meant:?}?"),
                    None if problem == "unexpected EOF" => "; an if, with or range lacks its end".to_owned(),
                    None if problem.contains("defined") => "; if these braces are for another program, set \
                                                            other ones in left_delimiter and right_delimiter"
                        .to_owned(),
                    None => String::new(),
                };
                format!("line {line} of the template {name:?}: {problem}{advice}")
            }),
        }
    }

    /// To find a line takes time, so it is done only for what is told.
    fn call(&mut self, mut call: Call<'_>, block: &Block, step: &str) {
        let line = || 1 + block.embedded_tmpl.bytes().take(call.offset).filter(|byte| *byte == b'\n').count();
        let (data, is_fatal) = (|| format!("data:{}", line()), call.is_certain && self.is_needed());
        match (call.problem(), call.function, &call.constant) {
            (Some(problem), ..) if self.review.has_room(is_fatal) => {
                self.review.add(self.owner(), is_fatal, &[step, &data()], || {
                    format!("line {} of the template {:?}: {problem}", line(), block.dest_path)
                });
            }
            (None, "nomadVar" | "nomadVarExists", Some(name)) => {
                call.printed.retain(|field| !METHODS.contains(field));
                self.reads(name, call.is_certain && call.function == "nomadVar", &call.printed, || {
                    [step.to_owned(), data()]
                });
            }
            (None, "env" | "mustEnv", Some(name))
                if self.unknown_port_in(name).is_some() && self.review.has_room(false) =>
            {
                self.port_variable(name, &[step, &data()])
            }
            _ => {}
        }
    }
}
