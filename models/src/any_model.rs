//! A model without its types, for commands: numbers and text come out.

use crate::{Checked, Exploration, Kind, Limits, Model, ModelError, Path, explore, state_graph, to_dot};

/// Any [`Model`], behind a pointer.
pub trait AnyModel {
    /// The names of its `always` properties.
    fn invariants(&self) -> Vec<&'static str>;

    /// [`explore`], with actions as text.
    ///
    /// # Errors
    /// Those of [`explore`].
    fn check_all(&self, limits: Limits) -> Result<Exploration<String>, ModelError>;

    /// The state graph as DOT.
    ///
    /// # Errors
    /// Those of [`state_graph`].
    fn dot(&self, states_max: u32) -> Result<String, ModelError>;

    /// The path with these picks, as positions in [`Path::next`]; `None` if one of them does not exist.
    fn picked(&self, picks: &[usize]) -> Option<Path>;
}

impl<M: Model> AnyModel for M {
    fn invariants(&self) -> Vec<&'static str> {
        let always = self.properties().iter().filter(|property| property.kind == Kind::Always);
        always.map(|property| property.name).collect()
    }

    fn check_all(&self, limits: Limits) -> Result<Exploration<String>, ModelError> {
        let Exploration { initial, states, transitions, depth, bound, properties } = explore(self, limits)?;
        let as_text = |Checked { name, kind, verdict, path }: Checked<M::Action>| Checked {
            name,
            kind,
            verdict,
            path: path.iter().map(|action| format!("{action:?}")).collect(),
        };
        let properties = properties.into_iter().map(as_text).collect();
        Ok(Exploration { initial, states, transitions, depth, bound, properties })
    }

    fn dot(&self, states_max: u32) -> Result<String, ModelError> {
        Ok(to_dot(&state_graph(self, states_max)?))
    }

    fn picked(&self, picks: &[usize]) -> Option<Path> {
        crate::pick::path(self, picks)
    }
}
