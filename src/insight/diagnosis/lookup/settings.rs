//! Everything that configures a container, as lines of text with their sources: variables, the
//! command, and mounted ConfigMaps.

use std::cell::OnceCell;

use crate::{
    domain::{
        CompactSort, Container, EnvValue, INLINE_MASK, Key, Kind, Lookup, ObjectRef, Pod, Service,
        ServicePort, Text,
        secret_patterns::{Sensitivity, is_secret},
    },
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            correction::{Correction, Place},
            signal::field,
        },
        logs::error_text::has_word,
        lookup::{
            mounts::{self, File},
            similar,
        },
        spec::{
            endpoints::{self, Endpoint},
            ports,
        },
    },
    mask::Masked,
};

/// Lines of a mounted file beyond this many are data, not configuration.
const MAX_LINES: usize = 2000;
/// A longer value is not filled in, so that variables that repeat each other cannot fill the memory.
const MAX_PART_BYTES: usize = 512;
/// Name endings of variables that hold a bare host.
const HOST_ENDINGS: [&str; 6] = ["HOST", "HOSTNAME", "ADDR", "ADDRESS", "SERVER", "BROKER"];
const SCRIPT_ENDINGS: [&str; 7] = [".sh", ".py", ".js", ".rb", ".php", ".pl", ".lua"];

/// A ConfigMap or Secret, and one of its keys.
type Holder = (ObjectRef, Text);

/// The place where a setting is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A variable, with the ConfigMap or Secret and the key that its value comes from.
    Variable(Text, Option<Holder>),
    /// `command` and `args`.
    Command,
    /// A line of a ConfigMap's key, counted from 1.
    Line(ObjectRef, Text, usize),
}

/// One variable, or one line of a command or a file.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    pub source: Source,
    /// The value or the line, with secrets masked. `None` if it was not read, or is in a Secret.
    pub text: Option<String>,
    /// The text with the values of the variables that it refers to, if it refers to any.
    expanded: Option<String>,
    /// Whether it is program code, which also contains the messages that the program prints.
    pub is_code: bool,
    pod: ObjectRef,
    container: Text,
}

impl Setting {
    pub(crate) fn text(&self) -> &str {
        self.text.as_deref().unwrap_or_default()
    }

    /// Returns the text as the program gets it, as far as that is known.
    pub(crate) fn value(&self) -> &str {
        self.expanded.as_deref().unwrap_or(self.text())
    }

    pub(crate) fn variable(&self) -> Option<&str> {
        match &self.source {
            Source::Variable(name, _) => Some(name),
            _ => None,
        }
    }

    /// Returns the names that it sets: the variable, the first word of a line, and long options.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let is_plain = self.variable().is_none() && !self.is_code;
        let words = self.text().split([' ', '\t', '=', ':']).enumerate();
        let names = words.filter_map(move |(nth, word)| {
            if !is_plain {
                return None;
            }
            let is_directive = nth == 0 && self.source != Source::Command;
            word.strip_prefix("--").or(is_directive.then_some(word))
        });
        self.variable().into_iter().chain(names)
    }

    /// Returns the ConfigMap or Secret that holds it, and the key.
    pub(crate) const fn holder(&self) -> Option<(&ObjectRef, &Text)> {
        match &self.source {
            Source::Variable(_, Some((object, key))) | Source::Line(object, key, _) => {
                Some((object, key))
            }
            _ => None,
        }
    }

    /// Returns the object in which it is changed.
    pub(crate) fn object(&self) -> &ObjectRef {
        self.holder().map_or(&self.pod, |(object, _)| object)
    }

    /// Returns the replacement of a word in it, unless it lacks the word or is kept in a Secret.
    pub(crate) fn corrected(&self, old: impl ToString, new: impl ToString) -> Option<Correction> {
        let container = self.container.clone();
        let place = match &self.source {
            Source::Variable(name, None) => Place::Variable(container, name.clone()),
            Source::Variable(_, Some((object, key))) => {
                Place::Key(object.clone(), key.clone(), None)
            }
            Source::Command => Place::Command(container),
            Source::Line(object, key, line) => Place::Key(object.clone(), key.clone(), Some(*line)),
        };
        let old = old.to_string();
        let new = new.to_string();
        let is_known = self.text.as_ref()?.contains(&old);
        (is_known && !old.is_empty() && old != new).then_some(Correction {
            place,
            old,
            new,
            is_open: false,
        })
    }

    /// Returns the corrections of a host that names no Service: one for each Service with almost
    /// that name, or else one to `meant`, which is open unless it has the same name.
    pub(crate) fn corrected_host(
        &self,
        cx: &Context<'_>,
        host: &str,
        port: Option<i32>,
        meant: &str,
    ) -> Vec<Correction> {
        let name = host.split('.').next().unwrap_or(host);
        let has_port = |service: &Service| {
            port.is_none_or(|port| service.ports.iter().any(|own| own.port == port))
        };
        let local = |is_close: fn(&str, &str) -> bool| -> Vec<Correction> {
            let services = cx
                .inventory()
                .services
                .in_namespace(&self.pod.key.namespace);
            services
                .filter(|service| is_close(name, service.meta.name()) && has_port(service))
                .filter_map(|service| self.corrected(host, service.meta.name()))
                .collect()
        };
        let close = [similar::is_typo, similar::extends].map(local);
        let close = close.into_iter().find(|all| !all.is_empty());
        close.unwrap_or_else(|| {
            let is_open = meant.split('.').next() != Some(name);
            let correction = self.corrected(host, meant);
            Vec::from_iter(correction.map(|correction| Correction {
                is_open,
                ..correction
            }))
        })
    }

    /// Names the place, as in `line 4 of app.conf in ConfigMap web`.
    pub(crate) fn describe(&self) -> String {
        match &self.source {
            Source::Variable(name, None) => format!("variable {name}"),
            Source::Variable(name, Some((object, key))) => {
                let kind = &object.kind;
                let holder = &object.key.name;
                format!("variable {name} (key {key} of {kind} {holder})")
            }
            Source::Command => format!("the command and args of {}", self.container),
            Source::Line(object, key, number) => {
                format!("line {number} of {key} in ConfigMap {}", object.key.name)
            }
        }
    }

    pub(crate) fn evidence(&self) -> Evidence {
        let container = &self.container;
        let text = self.text().trim();
        match (&self.source, &self.text) {
            (Source::Variable(name, _), None) => {
                let path = format!("spec.containers[{container}].env[{name}]");
                field(&self.pod, &path, self.describe())
            }
            (Source::Variable(name, None), _) => {
                let path = format!("spec.containers[{container}].env[{name}]");
                field(&self.pod, &path, format!("{name}={text}"))
            }
            (Source::Variable(name, Some((object, key))), _) => {
                field(object, &format!("data[{key}]"), format!("{name}={text}"))
            }
            (Source::Command, _) => field(
                &self.pod,
                &format!("spec.containers[{container}].args"),
                text,
            ),
            (Source::Line(object, key, number), _) => {
                field(object, &format!("data[{key}], line {number}"), text)
            }
        }
    }
}

/// The settings of a container: variables first, then files, then the command and other code.
pub(crate) struct Settings<'a> {
    all: Vec<Setting>,
    /// The lines of files that look like comments. They set nothing, but a parser may reject them.
    comments: Vec<Setting>,
    /// The files of mounted ConfigMaps and Secrets.
    pub files: Vec<File<'a>>,
    /// The objects in `envFrom` that were not read. They may set any variable.
    pub unread: Vec<ObjectRef>,
    /// The addresses in Secrets whose values the user allowed to be read, by variable.
    secret_addresses: Vec<(Text, Endpoint)>,
    /// The addresses in each setting.
    endpoints: OnceCell<Vec<Vec<Endpoint>>>,
}

impl<'a> Settings<'a> {
    pub(crate) fn of(cx: &Context<'a>, pod: &Pod, container: &Container) -> Self {
        let mut settings = Self {
            all: Vec::new(),
            comments: Vec::new(),
            files: mounts::files(cx, pod, container),
            unread: Vec::new(),
            secret_addresses: Vec::new(),
            endpoints: OnceCell::new(),
        };
        let setting = |source, text, is_code| Setting {
            source,
            text,
            expanded: None,
            is_code,
            pod: pod.reference(),
            container: container.name.clone(),
        };
        for (source, text) in settings.variables(cx, pod, container) {
            settings.all.push(setting(source, text, false));
        }
        for file in &settings.files {
            let text = file.text.unwrap_or_default();
            let is_script = SCRIPT_ENDINGS.iter().any(|end| file.key.ends_with(end));
            let is_code = is_script || text.starts_with("#!");
            for (line, number) in text.lines().zip(1..=MAX_LINES) {
                let line = line.trim();
                let list = if line.starts_with(['#', ';']) || line.starts_with("//") {
                    &mut settings.comments
                } else {
                    &mut settings.all
                };
                if !line.is_empty() {
                    let source = Source::Line(file.object.clone(), file.key.clone(), number);
                    list.push(setting(source, Some(line.into()), is_code));
                }
            }
        }
        let words: Vec<&str> = command(container).collect();
        let has_script = words
            .iter()
            .take(3)
            .any(|word| matches!(*word, "-c" | "-e" | "-ec" | "-ce" | "-euc" | "-lc" | "-exc"))
            && words.iter().any(|word| word.contains(' '));
        for line in masked(cx, &Text::default(), &words.join(" ")).lines() {
            settings
                .all
                .push(setting(Source::Command, Some(line.into()), has_script));
        }
        settings.all.compact_sort_by_key(|setting| setting.is_code);
        settings.expand();
        settings
    }

    /// Fills in the references to variables. A variable can only refer to those before it.
    fn expand(&mut self) {
        for at in 0..self.all.len() {
            let (earlier, rest) = self.all.split_at_mut(at);
            let setting = &mut rest[0];
            if setting.is_code {
                break;
            }
            let mut expanded: Option<String> = None;
            for (name, written) in references(setting.text()) {
                let mut variables = earlier.iter().take_while(|own| own.variable().is_some());
                let part = variables.find(|own| own.variable() == Some(name) && own.text.is_some());
                if let Some(part) = part.filter(|part| part.value().len() <= MAX_PART_BYTES) {
                    let text = expanded.as_deref().unwrap_or(setting.text());
                    expanded = Some(text.replacen(&written, part.value(), 1));
                }
            }
            setting.expanded = expanded;
        }
    }

    /// Returns the variables that a setting refers to, and those that they refer to.
    pub(crate) fn parts_of<'s>(&'s self, setting: &'s Setting) -> Vec<&'s Setting> {
        let mut found = vec![setting];
        let mut next = 0;
        while let Some(&whole) = found.get(next) {
            for part in references(whole.text()).filter_map(|(name, _)| self.variable(name)) {
                if found.iter().all(|known| known.source != part.source) {
                    found.push(part);
                }
            }
            next += 1;
        }
        found.split_off(1)
    }

    /// Returns the variables of a container. A later one replaces an earlier one of its name.
    fn variables(
        &mut self,
        cx: &Context<'a>,
        pod: &Pod,
        container: &Container,
    ) -> Vec<(Source, Option<String>)> {
        let object = |kind: Kind, name: &str| kind.at(&Key::new(pod.meta.namespace(), name));
        let mut all: Vec<(Text, Option<Holder>, Option<&str>)> = Vec::new();
        let uses = mounts::uses(pod, container).into_iter();
        let imported = uses.filter(|used| used.path.ends_with(mounts::ENV_FROM));
        for holder in imported.map(|used| used.object) {
            match mounts::entries(cx, &holder) {
                Lookup::Found(entries) => {
                    all.extend(entries.into_iter().map(|(key, text)| {
                        (key.clone(), Some((holder.clone(), key.clone())), text)
                    }))
                }
                Lookup::Absent => {}
                Lookup::NotRead(_) => self.unread.push(holder),
            }
        }
        for variable in &container.env {
            let (holder, text) = match &variable.value {
                EnvValue::Empty => (None, Some("")),
                EnvValue::Literal(text) => (None, Some(&**text)),
                EnvValue::Field(_) => (None, None),
                EnvValue::Secret(name, key, _) => {
                    (Some((object(Kind::Secret, name), key.clone())), None)
                }
                EnvValue::ConfigMap(name, key, _) => {
                    let holder = object(Kind::ConfigMap, name);
                    let data = cx.inventory().config_data(&holder.key).found();
                    let text = data.and_then(|data| data.values.get(key));
                    (Some((holder, key.clone())), text.map(|text| &**text))
                }
            };
            all.retain(|(name, ..)| *name != variable.name);
            all.push((variable.name.clone(), holder, text));
        }
        for (name, holder, _) in &all {
            let address = holder.as_ref().and_then(|held| secret_address(cx, held));
            self.secret_addresses
                .extend(address.map(|address| (name.clone(), address)));
        }
        let all = all.into_iter().map(|(name, holder, text)| {
            let text = text.map(|text| masked(cx, &name, text));
            (Source::Variable(name, holder), text)
        });
        all.collect()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Setting> {
        self.all.iter()
    }

    pub(crate) fn variable(&self, name: &str) -> Option<&Setting> {
        self.iter().find(|setting| setting.variable() == Some(name))
    }

    /// Returns the settings that contain a word or phrase.
    pub(crate) fn containing(&self, word: &str) -> impl Iterator<Item = &Setting> {
        self.iter()
            .filter(move |setting| has_word(setting.value(), word))
    }

    /// Returns the lines of a mounted file, each with its number.
    pub(crate) fn lines_of(&self, file: &File<'_>) -> impl Iterator<Item = (usize, &Setting)> {
        self.iter().filter_map(|setting| match &setting.source {
            Source::Line(object, key, number) if *object == file.object && *key == file.key => {
                Some((*number, setting))
            }
            _ => None,
        })
    }

    /// Returns the line of a mounted file that has this number, unless it is blank.
    pub(crate) fn line(&self, file: &File<'_>, number: usize) -> Option<&Setting> {
        let source = Source::Line(file.object.clone(), file.key.clone(), number);
        let mut lines = self.iter().chain(&self.comments);
        lines.find(|setting| setting.source == source)
    }

    /// Returns every address in the settings.
    pub(crate) fn endpoints(&self) -> Vec<(Endpoint, &Setting)> {
        let of_setting = |setting: &Setting| {
            let mut found = endpoints::in_text(setting.text());
            let Some(name) = setting.variable() else {
                return found;
            };
            let secret = self.secret_addresses.iter().filter(|(of, _)| **of == *name);
            found.extend(secret.map(|(_, address)| address.clone()));
            let is_host = HOST_ENDINGS.iter().any(|end| name.ends_with(end));
            if is_host && found.is_empty() && endpoints::is_host(setting.text()) {
                let host = setting.text().to_owned();
                found.push(Endpoint { host, port: None });
            }
            for endpoint in found.iter_mut().filter(|found| found.port.is_none()) {
                let companion = self.port_beside(setting);
                endpoint.port = companion.and_then(|port| endpoints::port(port.text()));
            }
            found
        };
        let each = self
            .endpoints
            .get_or_init(|| self.iter().map(of_setting).collect());
        let all = self.iter().zip(each).flat_map(|(setting, found)| {
            found
                .iter()
                .map(move |endpoint| (endpoint.clone(), setting))
        });
        all.collect()
    }

    /// Returns a correction of the port in an address for each port of the Service that it names.
    pub(crate) fn corrected_port(&self, service: &Service, port: i32) -> Vec<Correction> {
        let names_service = |at: &Endpoint| {
            at.host.split('.').next() == Some(&**service.meta.name())
                || *at.host == *service.cluster_ip
        };
        let mut all = self.endpoints().into_iter();
        let Some((_, host)) = all.find(|(at, _)| at.port == Some(port) && names_service(at)) else {
            return Vec::new();
        };
        let beside = self.port_beside(host);
        let setting = if has_word(host.text(), &port.to_string()) {
            None
        } else {
            beside
        };
        // A client often has the container's port in place of the Service's.
        let is_target = |own: &&ServicePort| ports::target(own) == port.to_string();
        let meant = service.ports.iter().find(is_target);
        let candidates = service.ports.iter();
        candidates
            .filter(|own| meant.is_none_or(|meant| meant.port == own.port))
            .filter_map(|own| setting.unwrap_or(host).corrected(port, own.port))
            .collect()
    }

    /// Returns the variable with the port for a host's variable, as `PGPORT` for `PGHOST`.
    pub(crate) fn port_beside(&self, host: &Setting) -> Option<&Setting> {
        let name = host.variable()?;
        let stem = HOST_ENDINGS.iter().find_map(|end| name.strip_suffix(end))?;
        self.variable(&format!("{stem}PORT"))
    }
}

/// Masks the value of a variable, or a command, which has no name.
fn masked(cx: &Context<'_>, name: &Text, text: &str) -> String {
    let is_hidden = || is_secret(name, text) || Sensitivity::of(name).hides(text);
    let mask = || {
        if !name.is_empty() && is_hidden() {
            INLINE_MASK.to_owned()
        } else {
            Masked::command(text).into_string()
        }
    };
    let key = (name.clone(), text.to_owned());
    String::clone(&cx.memo.masked.get(cx.inventory(), key, mask))
}

/// Returns the references to variables in a text: each name, and how it is written.
pub(crate) fn references(text: &str) -> impl Iterator<Item = (&str, String)> {
    text.split('$').skip(1).filter_map(|rest| {
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let name = rest
            .trim_start_matches(['(', '{'])
            .split(|c| !is_name(c))
            .next()?;
        let written = match rest.chars().next()? {
            '(' => format!("$({name})"),
            '{' => format!("${{{name}}}"),
            _ => format!("${name}"),
        };
        (name.len() > 1).then_some((name, written))
    })
}

/// Returns the words of a container's `command` and `args`.
pub(crate) fn command(container: &Container) -> impl Iterator<Item = &str> {
    let words = container.command.iter().chain(&container.args);
    words.map(|word| &**word)
}

fn secret_address(cx: &Context<'_>, (object, key): &Holder) -> Option<Endpoint> {
    if object.kind != "Secret" {
        return None;
    }
    let data = cx.inventory().secret_data(&object.key).found()?;
    let (host, port) = data.values.get(key)?.as_ref()?.address.as_ref()?;
    Some(Endpoint {
        host: host.to_string(),
        port: port.map(i32::from),
    })
}
