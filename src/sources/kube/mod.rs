//! The Kubernetes data source: discovery, watches, metrics and kubelet stats.

mod client;
mod decode;
mod driver;
mod evidence;
mod fresh;
mod metrics;
mod object_list;
mod other_kinds;
mod reader;
mod routes;
mod sealing_keys;
mod server_table;
mod source;
mod translate;
mod watch;
mod wire;

pub(crate) use client::access_review::Permission;
pub(crate) use client::kubeconfig::server_of;
pub use client::kubeconfig::{ConnectError, KubeSettings};
pub(crate) use client::kubeconfig::{KubeconfigRef, context_name, contexts, pointer};
pub use client::logins::Logins;
pub(crate) use client::{
    exec_plugin::TerminalRequest,
    http::{LOG_IN_AGAIN, is_anonymous},
    kubeconfig::context,
    likeness::{KnownContexts, Likeness},
    refresh::connect,
};
pub(in crate::sources) use decode::crd::Json;
pub(crate) use decode::manifest::{Manifest, ManifestReader, SplitList, each_manifest};
pub use decode::read_list;
pub(crate) use decode::single::{
    decode_event, decode_migration, decode_pv, decode_pvc, decode_vm, decode_vmi,
};
pub(crate) use driver::ListSource;
pub use driver::ReadMode;
pub(crate) use fresh::FreshReadError;
pub(crate) use metrics::kubelet_summary::summary_update;
pub(crate) use metrics::{MetricsListError, usage_updates};
pub(crate) use other_kinds::FetchError;
pub(crate) use reader::ReaderError;
pub(crate) use reader::{KubeReader, LogQuery};
pub use source::{KubeSource, Preview, follow_with};
pub(crate) use translate::Translator;

pub(crate) use client::http::url_encode;
