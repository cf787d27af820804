//! The tools that only read. The arguments of each are a type, whose doc comments the model reads.

mod call;
mod capacity;
mod check_push;
mod diagnosis;
mod get;
mod history;
mod logs;
mod overview;
mod propose_fix;

use futures::{FutureExt, future::LocalBoxFuture};
use rmcp::model::{JsonObject, Tool, ToolAnnotations};
use schemars::{JsonSchema, generate::SchemaSettings};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::answer::{Pages, ToolError};
use call::Call;
pub(super) use call::Shared;

/// The argument that selects a page. Every read tool has it.
pub(super) const PAGE: &str = "page";

/// The arguments of a tool that changes nothing.
trait ReadTool: DeserializeOwned + JsonSchema + 'static {
    const NAME: &'static str;
    const DESCRIPTION: &'static str;
    const PAGE_BYTES: usize = 24_000;

    /// Returns the whole answer, which the caller masks and splits into pages.
    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError>;
}

type Answer<'a> = LocalBoxFuture<'a, Result<Pages, ToolError>>;

/// A [`ReadTool`] without its type.
#[derive(Clone, Copy)]
pub(super) struct Reader {
    pub name: &'static str,
    description: &'static str,
    schema: fn() -> JsonObject,
    answer: fn(&Shared, JsonObject) -> Answer<'_>,
}

pub(super) fn all() -> Vec<Reader> {
    vec![
        Reader::of::<overview::Overview>(),
        Reader::of::<diagnosis::Diagnose>(),
        Reader::of::<diagnosis::EvidenceTool>(),
        Reader::of::<get::Get>(),
        Reader::of::<logs::Logs>(),
        Reader::of::<history::Timeline>(),
        Reader::of::<capacity::Capacity>(),
        Reader::of::<overview::Policy>(),
        Reader::of::<history::SearchJournal>(),
        Reader::of::<propose_fix::ProposeFix>(),
        Reader::of::<check_push::CheckPush>(),
    ]
}

impl Reader {
    fn of<T: ReadTool>() -> Self {
        Self {
            name: T::NAME,
            description: T::DESCRIPTION,
            schema: schema::<T>,
            answer: answer::<T>,
        }
    }

    pub(super) fn definition(&self) -> Tool {
        let mut schema = (self.schema)();
        schema.entry("properties").or_insert(json!({}))[PAGE] = json!({
            "description": "The page of a long answer. The default is 1.",
            "type": "integer",
            "minimum": 1,
        });
        let hints = ToolAnnotations::new().read_only(true).destructive(false);
        Tool::new(self.name, self.description, schema).annotate(hints.open_world(false))
    }

    pub(super) fn answer(self, shared: &Shared, arguments: JsonObject) -> Answer<'_> {
        (self.answer)(shared, arguments)
    }
}

fn answer<T: ReadTool>(shared: &Shared, arguments: JsonObject) -> Answer<'_> {
    let answer = async move {
        let tool: T = serde_json::from_value(arguments.into()).map_err(ToolError::arguments)?;
        let mut call = Call::new(shared).await;
        let result = tool.run(&mut call).await;
        let mut lines = call.gaps();
        let text = result.map_err(|err| err.after(&lines))?;
        lines.push(text.trim_end().into());
        Ok(Pages::new(&lines.join("\n"), T::PAGE_BYTES))
    };
    answer.boxed_local()
}

/// Returns the schema of a tool's arguments. It has no references, which some clients do not follow.
pub(super) fn schema<T: JsonSchema>() -> JsonObject {
    let settings =
        SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let mut schema = settings.into_generator().into_root_schema_for::<T>();
    let mut fields = std::mem::take(schema.ensure_object());
    fields.retain(|name, _| name != "title" && name != "description");
    fields
}
