using Predastore.Actors.Metadata;

namespace Predastore.Actors.Sites;

/// <summary>A setting that a former primary has changed and not replicated, and in which the primary differs.</summary>
/// <param name="Setting">
/// As the former primary has it, but with the primary's changes in the parts that only the primary has changed. Its secret is
/// wrapped by the primary's master key.
/// </param>
/// <param name="Others">The settings that arrived with it. They may include the policies and groups that it refers to.</param>
/// <param name="FailoverMs">When this site became the primary.</param>
public sealed record RejoinedSetting(Setting Setting, IReadOnlyList<Setting> Others, long FailoverMs);
