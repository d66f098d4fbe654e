using Predastore.Http.Admin.Users;

namespace Predastore.Http.Migration;

/// <summary>The settings of a bucket at the source of a migration, without versioning and Object Lock.</summary>
/// <param name="Item">Those that can be migrated.</param>
/// <param name="Losses">What cannot, and why.</param>
internal sealed record SourceBucket(ImportedBucket Item, IReadOnlyList<ImportResult> Losses)
{
    public bool IsMinio { get; init; }

    /// <summary>The settings that the source may have, although the item lacks them.</summary>
    public IReadOnlyList<string> Unread { get; init; } = [];

    /// <summary>A policy that names the accounts of another store, and so is not migrated; null for none.</summary>
    public string? ForeignPolicy { get; init; }
}
