//! Answers the protocol's requests.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, PoisonError},
};

use rmcp::{
    ErrorData, RoleServer, ServerHandler,
    model::{
        CallToolRequestParams, CallToolResponse, CallToolResult, GetPromptRequestParams,
        GetPromptResponse, Implementation, JsonObject, ListPromptsResult, ListToolsResult,
        PaginatedRequestParams, ServerCapabilities, ServerConfig,
    },
    service::RequestContext,
};
use tokio::{runtime::Handle, sync::Semaphore, task::spawn_blocking};
use tokio_util::sync::CancellationToken;

use super::{
    answer::{Pages, ToolError},
    instructions::instructions,
    prompts, request_change,
    tools::{self, PAGE, Reader, Shared},
};

/// Maximum number of read tools that run at once. Further calls wait.
const CONCURRENT_READS: usize = 4;
/// Number of long answers that are kept for their further pages.
const KEPT_ANSWERS: usize = 4;

/// A tool's name and its arguments without the page.
type Question = (&'static str, JsonObject);

pub(super) struct Server {
    shared: Arc<Shared>,
    readers: Vec<Reader>,
    reads: Semaphore,
    /// The latest long answers, newest first. The pages of one answer show the same moment.
    kept: Mutex<VecDeque<(Question, Arc<Pages>)>>,
}

impl Server {
    pub(super) fn new(shared: Shared) -> Self {
        Self {
            shared: shared.into(),
            readers: tools::all(),
            reads: Semaphore::new(CONCURRENT_READS),
            kept: Mutex::default(),
        }
    }

    async fn read(
        &self,
        reader: Reader,
        mut arguments: JsonObject,
        cancelled: CancellationToken,
    ) -> Result<CallToolResult, ToolError> {
        let page = serde_json::from_value::<Option<usize>>(arguments.remove(PAGE).into());
        let page = page.map_err(|err| ToolError::arguments(format!("`{PAGE}`: {err}")))?;
        let page = page.unwrap_or(1);
        let question = (reader.name, arguments.clone());
        if page != 1
            && let Some(pages) = self.kept(&question)
        {
            return pages.result(page);
        }
        let _permit = self.reads.acquire().await;
        let shared = self.shared.clone();
        let runtime = Handle::current();
        // A diagnosis computes for long, and must not delay the watches.
        let task = spawn_blocking(move || {
            let answer = reader.answer(&shared, arguments);
            runtime.block_on(cancelled.run_until_cancelled(answer))
        });
        let interrupted = || ToolError::new("the call was interrupted", "Call the tool again.");
        let pages = task.await.ok().flatten().ok_or_else(interrupted)??;
        let result = pages.result(page);
        self.keep(question, pages);
        result
    }

    fn kept(&self, question: &Question) -> Option<Arc<Pages>> {
        let kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let found = kept.iter().find(|(asked, _)| asked == question);
        found.map(|(_, pages)| pages.clone())
    }

    fn keep(&self, question: Question, pages: Pages) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.retain(|(asked, _)| *asked != question);
        if !pages.is_single() {
            kept.push_front((question, pages.into()));
            kept.truncate(KEPT_ANSWERS);
        }
    }
}

impl ServerHandler for Server {
    fn get_info(&self) -> ServerConfig {
        let capabilities = ServerCapabilities::builder().enable_prompts();
        ServerConfig::new(capabilities.enable_tools().build())
            .with_server_info(Implementation::new("redbutton", env!("CARGO_PKG_VERSION")))
            .with_instructions(instructions(&self.shared.ctx))
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        let readers = self.readers.iter().map(Reader::definition);
        let all = readers.chain([request_change::definition()]);
        Ok(ListToolsResult::with_all_items(all.collect()))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let name = &*request.name;
        let arguments = request.arguments.unwrap_or_default();
        let reader = self.readers.iter().find(|reader| reader.name == name);
        let result = match reader.copied() {
            Some(reader) => self.read(reader, arguments, context.ct.clone()).await,
            None if name == request_change::NAME => {
                request_change::call(&self.shared.ctx, arguments, &context).await
            }
            None => {
                let message = "unknown tool: expected one of those that tools/list returns";
                return Err(ErrorData::invalid_params(message, None));
            }
        };
        Ok(result.unwrap_or_else(CallToolResult::from).into())
    }

    async fn list_prompts(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListPromptsResult, ErrorData> {
        Ok(ListPromptsResult::with_all_items(prompts::definitions()))
    }

    async fn get_prompt(
        &self,
        request: GetPromptRequestParams,
        _: RequestContext<RoleServer>,
    ) -> Result<GetPromptResponse, ErrorData> {
        let arguments = request.arguments.unwrap_or_default();
        prompts::get(&request.name, &arguments).map(GetPromptResponse::from)
    }
}
