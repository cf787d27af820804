//! Dumps and other files that the program reads.

mod archives;
mod describe;
mod dump_forms;
mod messages;
mod output;
mod same_user;
