//! Finds the secrets that the structure of a text shows: values below a secret name, directives,
//! lists of users, and tables. It reads line by line, so that a stream is masked as a file is.

use std::ops::Range;

use super::{
    line::{self, Entry, scalar},
    nested::{in_brackets, is_expression, is_tuple, range_in},
    signs::Signs,
    table::Table,
    value::{is_prose, quoted},
};
use crate::domain::secret_patterns::{Field, Sensitivity, looks_generated};

/// Reads the lines of one text, in order. By default the text is a log, in which a line such as
/// `token expired` is a sentence.
#[derive(Default)]
pub(super) struct Structure {
    is_file: bool,
    /// The field of the whole file.
    file: Field,
    /// The open section of an INI or TOML file.
    section: Option<Field>,
    /// The open fields, outermost first, each with its column.
    open: Vec<(usize, Field, Nesting)>,
    /// The quotes that end a secret of several lines.
    quotes: Option<&'static str>,
    previous: Option<Previous>,
    table: Option<Table>,
}

/// What the deeper lines after a key are.
#[derive(Clone, Copy, PartialEq)]
enum Nesting {
    /// Its value, list or map.
    Indented,
    /// The same, between brackets.
    Brackets,
    /// An embedded file.
    File,
    /// The text of a secret.
    Secret,
}

/// A line that names a value on a later one.
#[derive(Clone, Copy)]
enum Previous {
    /// `name: DB_PASSWORD`, in this column.
    Name(Field, usize),
    /// `- --password`, in this column.
    Flag(Sensitivity, usize),
    /// `The password is:`
    Sentence,
}

impl Structure {
    /// Returns the reader of a configuration file.
    pub(super) fn of_file(name: &str) -> Self {
        Self {
            is_file: true,
            file: if Signs::of(name).has_name() {
                Field::default().file(name)
            } else {
                Field::default()
            },
            ..Self::default()
        }
    }

    /// Returns where the secrets of a whole text are.
    pub(super) fn secrets(mut self, text: &str) -> Vec<Range<usize>> {
        let secrets = text.lines().flat_map(|line| self.next_line(line));
        secrets.map(|secret| range_in(text, secret)).collect()
    }

    /// Whether the lines so far say nothing about the next one.
    pub(super) fn is_idle(&self) -> bool {
        self.open.is_empty()
            && self.section.is_none_or(Field::is_plain)
            && self.quotes.is_none()
            && self.previous.is_none()
            && self.table.is_none()
    }

    /// Returns the secrets of the next line, as slices of it.
    pub(super) fn next_line<'a>(&mut self, line: &'a str) -> Vec<&'a str> {
        let line = if self.is_file {
            line.trim_end()
        } else {
            line::without_prefix(line).trim_end()
        };
        let column = line::column(line);
        let content = &line[column..];
        if let Some(quotes) = self.quotes {
            if content.contains(quotes) {
                self.quotes = None;
            }
            return content.split(quotes).take(1).collect();
        }
        if content.is_empty() {
            self.table = None;
            if !self.reads_file() {
                self.section = None;
            }
            return Vec::new();
        }
        let dash = line::dash(&line[..column]);
        self.close_fields(dash.map_or(column, |dash| dash + 1), content);
        if self.nesting() == Some(Nesting::Secret) {
            return vec![content];
        }
        if content.starts_with('#') || !content.contains(char::is_alphanumeric) {
            return Vec::new();
        }
        if self.table.is_none()
            && let Some(table) = Table::with_header(content)
        {
            self.table = Some(table);
            return Vec::new();
        }
        let row = self.table.as_ref().and_then(|table| table.secrets(content));
        match row {
            Some(secrets) if !secrets.is_empty() || !self.reads_file() => return secrets,
            Some(_) => {}
            None => self.table = None,
        }
        self.read(column, content, dash.is_some())
    }

    fn close_fields(&mut self, column: usize, content: &str) {
        // The items between brackets need no indentation.
        let is_item = content.starts_with(['"', '\'']) && Entry::parse(content).is_none();
        while let Some((_, _, nesting)) = self.open.pop_if(|(at, _, nesting)| {
            column < *at || (column == *at && !(is_item && *nesting == Nesting::Brackets))
        }) {
            if nesting == Nesting::File {
                self.section = None;
            }
        }
    }

    fn nesting(&self) -> Option<Nesting> {
        self.open.last().map(|(.., nesting)| *nesting)
    }

    fn reads_file(&self) -> bool {
        self.is_file
            || self
                .open
                .iter()
                .any(|(.., nesting)| *nesting == Nesting::File)
    }

    /// Returns the field that encloses the current line.
    fn parent(&self) -> Field {
        match self.open.last() {
            Some((_, file, Nesting::File)) => self.section.unwrap_or(*file),
            Some((_, field, _)) => *field,
            None => self.section.unwrap_or(self.file),
        }
    }

    fn read<'a>(&mut self, column: usize, content: &'a str, is_item: bool) -> Vec<&'a str> {
        let previous = self.previous.take();
        let is_top = matches!(self.nesting(), None | Some(Nesting::File));
        if is_top
            && !is_item
            && let Some(name) = line::section(content)
        {
            self.section = None;
            self.section = Some(child(self.parent(), name));
            return Vec::new();
        }
        let parent = self.parent();
        let item = scalar(content);
        // Below `password:`, `a=b` is a password, and so is base64 with its padding.
        let is_text = |entry: &Entry<'_>| {
            entry.separator == "="
                && (entry.value.is_empty() && looks_generated(entry.key)
                    || parent.item().value == Sensitivity::Secret
                        && self.nesting() == Some(Nesting::Indented))
        };
        let entry = Entry::parse(content).filter(|entry| !is_text(entry));
        if content.ends_with(':') && names_secret(content) {
            self.previous = Some(Previous::Sentence);
        }
        let named = match previous {
            Some(Previous::Flag(name, at)) if at == column && !item.starts_with('-') => name,
            Some(Previous::Sentence) if entry.is_none() => Sensitivity::Ambiguous,
            _ => Sensitivity::Plain,
        };
        if named.hides(item) {
            return vec![item];
        }
        if let Some(entry) = entry {
            let name = match previous {
                Some(Previous::Name(name, at)) if at == column && !is_item => Some(name),
                _ => None,
            };
            return self.read_entry(column, entry, name);
        }
        if item.starts_with('-') && !item.contains([' ', '=']) && !looks_generated(item) {
            let is_listed = is_item || item.len() < content.len() || column > 0;
            let name = child(Field::default(), item).value;
            self.previous = is_listed.then_some(Previous::Flag(name, column));
            return Vec::new();
        }
        if content.starts_with(['[', '{']) {
            return parts(content, parent);
        }
        let is_value = !is_top || is_item || !item.contains([' ', '\t']);
        let mut secret = line::listed_password(content);
        if is_value {
            secret = secret.or_else(|| parent.item().secret(item));
        }
        let secret = secret.or_else(|| self.directive(column, content));
        secret.into_iter().collect()
    }

    /// Reads a key and its value. `name` is that of the same item, from an earlier line.
    fn read_entry<'a>(&mut self, at: usize, entry: Entry<'a>, name: Option<Field>) -> Vec<&'a str> {
        let Entry { key, value, .. } = entry;
        let parent = self.parent();
        let is = |word: &str| key.eq_ignore_ascii_case(word);
        let named = if is("value") { name } else { None };
        let field = named.unwrap_or_else(|| child(parent, key));
        let name = if is("name") || is("key") {
            Some(child(Field::default(), scalar(value))).filter(|name| !name.is_plain())
        } else if is("path") && name.is_none() && scalar(value).starts_with('/') {
            // The field that a JSON patch sets.
            let path = scalar(value).replace('/', ".");
            Some(child(Field::default(), &path)).filter(|name| !name.is_plain())
        } else if named.is_none() {
            name
        } else {
            None
        };
        self.previous = name.map(|name| Previous::Name(name, at)).or(self.previous);
        let is_secret = field.value == Sensitivity::Secret;
        let is_sentence = key.contains(' ') && entry.separator.contains(':') && parent.is_plain();
        let mut open = |field: Field, nesting| {
            if !field.is_plain() || !parent.is_plain() || nesting == Nesting::File {
                self.open.push((at, field, nesting));
            }
        };
        match value {
            _ if is_sentence => {}
            "" | "\\" => open(field, Nesting::Indented),
            _ if entry.opens_block() && is_secret => open(field, Nesting::Secret),
            _ if entry.opens_block() => {
                open(parent.file(key), Nesting::File);
                self.section = None;
            }
            _ if value.starts_with(['[', '{']) || value == "(" || is_tuple(value) => {
                open(field, Nesting::Brackets);
                return parts(value, field);
            }
            _ => return self.read_value(at, entry, field, named.is_some()),
        }
        Vec::new()
    }

    fn read_value<'a>(
        &mut self,
        column: usize,
        entry: Entry<'a>,
        field: Field,
        is_named: bool,
    ) -> Vec<&'a str> {
        let is_secret = field.value == Sensitivity::Secret;
        for quotes in ["\"\"\"", "'''"] {
            if is_secret && let Some(start) = entry.value.strip_prefix(quotes) {
                self.quotes = (!start.contains(quotes)).then_some(quotes);
                return start.split(quotes).take(1).collect();
            }
        }
        let is_property = self.reads_file()
            && entry.key.contains(char::is_lowercase)
            && !entry.key.contains(' ')
            && !entry.value.contains(['=', '&', ';']);
        let has_spaces = entry.separator.len() > 1 || entry.separator == ">" || is_property;
        let value = if has_spaces || quoted(entry.value, 0).is_some() {
            scalar(entry.value)
        } else {
            // A command may follow the assignment.
            entry.value.split(' ').next().unwrap_or_default()
        };
        // The patterns find the value beside a secret name, but not where it ends in a file.
        let is_known = is_named
            || !self.parent().is_plain()
            || (self.reads_file() && (has_spaces || !is_secret))
            || (entry.key.contains('.') && !value.contains(' '));
        if !is_known || field.is_plain() || is_expression(entry.value) {
            return Vec::new();
        }
        let secret = self.secret(field, value);
        let continues = entry.separator.starts_with(':') || entry.value.ends_with('\\');
        if secret.is_some() && is_secret && continues && !entry.value.ends_with(',') {
            self.open.push((column, field, Nesting::Secret));
        }
        secret.into_iter().collect()
    }

    /// Returns the secret in a line of a name and a value, such as `password x`.
    fn directive<'a>(&self, column: usize, content: &'a str) -> Option<&'a str> {
        let (name, rest) = content.split_once([' ', '\t'])?;
        let value = scalar(rest.trim_start());
        let is_name = |c: char| c.is_alphanumeric() || "_-.[]".contains(c);
        // `proxy_pass` and its like name a server, and HAProxy's `cookie` chooses one.
        let is_server = (name.ends_with("_pass") && rest.ends_with(';'))
            || (name == "cookie" && value.contains(' '));
        if !name.chars().all(is_name) || is_server || value.starts_with(['{', '[', '|', '>', '(']) {
            return None;
        }
        let is_aligned = rest.starts_with(' ') || content[name.len()..].starts_with('\t');
        let is_setting = if self.reads_file() {
            !value.split(' ').next().is_some_and(is_prose)
        } else {
            let is_set_off = is_aligned || (column > 1 && name.contains('_'));
            !value.contains([' ', '\t']) && (is_set_off || looks_generated(value))
        };
        let field = is_setting.then(|| child(self.parent(), name))?;
        self.secret(field, value)
    }

    fn secret<'a>(&self, field: Field, value: &'a str) -> Option<&'a str> {
        if self.reads_file() {
            field.secret_in_file(value)
        } else {
            field.secret(value)
        }
    }
}

/// Like [`Field::child`], but without allocating for most names.
fn child(parent: Field, name: &str) -> Field {
    if parent.is_plain() && !Signs::of(name).has_name() {
        parent
    } else {
        parent.child(name)
    }
}

fn names_secret(sentence: &str) -> bool {
    let mut words = sentence.split([' ', ':', ',']);
    Signs::of(sentence).has_name()
        && (Sensitivity::of(sentence) == Sensitivity::Secret
            || words.any(|word| Sensitivity::of(&word.to_lowercase()) == Sensitivity::Secret))
}

/// Returns the secrets between the brackets that start a value.
fn parts(value: &str, field: Field) -> Vec<&str> {
    if field.is_plain() || value.starts_with("{{") {
        return Vec::new();
    }
    let (secrets, _) = in_brackets(value, 0, field);
    secrets.into_iter().map(|secret| &value[secret]).collect()
}
