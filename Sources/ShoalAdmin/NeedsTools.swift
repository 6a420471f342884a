#if !Tools
/// Tells a program that has forgotten the trait why this module is empty.
@available(
  *, unavailable, message: "ShoalAdmin needs the package trait Tools: add traits: [\"Tools\"] to the dependency"
)
public final class AdminServer {}
#endif
