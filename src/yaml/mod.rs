//! Reading and writing YAML.
//!
//! Manifests and the other files of a checkout go through `reader`. Dumps and files of a known type go
//! through serde.
//!
//! Parse errors never quote the input, because it may contain secrets.

pub(crate) mod edit;
mod limits;
mod reader;
mod untyped;

use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use serde_saphyr::{
    Budget, DuplicateKeyPolicy, NonFiniteFloatPolicy, Options, SerializeError, SerializerOptions,
};

pub(crate) use limits::has_aliases;
use reader::Booleans;
pub use reader::ReadError;
pub(crate) use reader::early_end;
pub(crate) use serde_saphyr::Error;
use untyped::Untyped;

fn options(max_depth: usize) -> Options {
    // A dump can be of any size, so only nesting and alias expansion are limited: see `limits`.
    let mut budget = Budget::default();
    budget.max_depth = max_depth;
    budget.max_aliases = usize::MAX;
    budget.max_anchors = usize::MAX;
    budget.max_merge_keys = usize::MAX;
    budget.max_reader_input_bytes = None;
    budget.max_documents = usize::MAX;
    budget.max_events = usize::MAX;
    budget.max_nodes = usize::MAX;
    budget.max_total_scalar_bytes = usize::MAX;
    budget.enforce_alias_anchor_ratio = false;

    let mut options = Options::default();
    options.budget = Some(budget);
    options.with_snippet = false;
    // A repeated key is not reported. The fast path for dumps may keep the other value.
    options.duplicate_keys = DuplicateKeyPolicy::LastWins;
    // An unquoted `on`, `0644` or `1_000` stays a string.
    options.strict_booleans = true;
    options.leading_zero_numbers_as_strings = true;
    options.allow_numeric_underscores = false;
    options.non_finite_float_policy = NonFiniteFloatPolicy::PassThrough;
    options
}

/// Parses a text that holds one document of any shape.
pub(crate) fn value(text: &str) -> Result<Value, Error> {
    from_str(text).map(|Untyped(value)| value)
}

/// Parses a text that holds one document of a known type. For a [`Value`], use [`value`].
pub(crate) fn from_str<T: DeserializeOwned + Send>(text: &str) -> Result<T, Error> {
    limits::check_aliases(text)?;
    limits::within_depth(|depth| serde_saphyr::from_str_with_options(text, options(depth)))
}

/// Reads a file as Kubernetes does, up to the first error, which is returned with the documents. Empty
/// documents are left out.
pub fn manifests(text: &str) -> (Vec<Value>, Option<ReadError>) {
    reader::read(text, Booleans::Words)
}

/// Like [`manifests`], for a file that kustomize may read, or that is edited. `yes` and `off` stay strings.
pub(crate) fn documents(text: &str) -> (Vec<Value>, Option<ReadError>) {
    reader::read(text, Booleans::Strict)
}

/// Like [`documents`], without the error.
pub(crate) fn readable_documents(text: &str) -> Vec<Value> {
    let (readable, _) = documents(text);
    readable
}

/// Parses a stream that no API server is going to read, such as a dump, up to the first error.
pub(crate) fn stream(text: &str) -> (Vec<Value>, Option<Error>) {
    let mut documents = Vec::new();
    let read = |depth| {
        let mut bytes = text.as_bytes();
        documents.clear();
        for document in serde_saphyr::read_with_options(&mut bytes, options(depth)) {
            let Untyped(value) = document?;
            documents.push(value);
        }
        Ok(())
    };
    let result = limits::check_aliases(text).and_then(|()| limits::within_depth(read));
    (documents, result.err())
}

/// Writes a value as `kubectl` does: list entries are not indented and long lines are not folded.
pub(crate) fn to_string(value: &impl Serialize) -> Result<String, SerializeError> {
    let mut options = SerializerOptions::default();
    options.compact_list_indent = true;
    options.folded_wrap_chars = usize::MAX;
    serde_saphyr::to_string_with_options(value, options)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn strings_that_kubectl_would_read_as_another_type_are_quoted() {
        let value = json!({"a": ["on", "0644", "1e3", "true"], "b": "x\ny\n", "c": {}});
        let text = to_string(&value).unwrap();
        assert_eq!(
            text,
            "a:\n- \"on\"\n- \"0644\"\n- \"1e3\"\n- \"true\"\nb: |\n  x\n  y\nc: {}\n"
        );
        assert_eq!(from_str::<Value>(&text).unwrap(), value);
    }

    #[test]
    fn an_integer_beyond_64_bits_is_a_float() {
        let text = "id: [100000000000000000000000, -100000000000000000000000]\n";
        let expected = json!({"id": [1e23, -1e23]});
        assert_eq!(value(text).unwrap(), expected);
        assert_eq!(stream(text).0, [expected]);
    }

    #[test]
    fn a_long_string_stays_on_one_line() {
        let text = to_string(&json!({"message": "word ".repeat(40).trim()})).unwrap();
        assert_eq!(text.lines().count(), 1, "{text}");
    }

    #[test]
    fn an_error_keeps_the_earlier_documents_and_does_not_quote_the_input() {
        let (documents, err) = stream("a: 1\n---\n---\ntoken: hunter2\n b: 2\n");
        assert_eq!(documents, [json!({"a": 1})]);
        let message = err.unwrap().to_string();
        assert!(message.contains("line 5"), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
}
