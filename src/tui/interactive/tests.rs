//! The keys, from the selected object to the command that passes the gate.
