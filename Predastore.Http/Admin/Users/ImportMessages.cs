using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Users;

/// <summary>
/// An item to import from another store. Items refer to each other by name, so list an item after those that it refers to.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(ImportedPolicy), "policy")]
[JsonDerivedType(typeof(ImportedGroup), "group")]
[JsonDerivedType(typeof(ImportedUser), "user")]
[JsonDerivedType(typeof(ImportedKey), "key")]
[JsonDerivedType(typeof(ImportedBucket), "bucket")]
public abstract record ImportedItem
{
    /// <summary>Its name in this store; for a key, the access key ID.</summary>
    public required string Name { get; init; }

    /// <summary>True to skip a user or key if LDAP is configured. A MinIO with LDAP denies everything to local users.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OnlyWithoutLdap { get; init; }
}

/// <summary>A managed policy.</summary>
public sealed record ImportedPolicy : ImportedItem
{
    public required string Text { get; init; }

    /// <summary>Who has the policy in the source, for the note about admin permissions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Holders { get; init; }

    /// <summary>The policy before its translation, which MinIO's admin API returns.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MinioPolicy { get; init; }
}

/// <summary>A group with its policies. The name of a directory group is <c>ldap:DN</c>.</summary>
public sealed record ImportedGroup : ImportedItem
{
    public IReadOnlyList<string> Policies { get; set; } = [];
}

/// <summary>A user with their policies and groups. Their keys follow as separate items.</summary>
public sealed record ImportedUser : ImportedItem
{
    public IReadOnlyList<string> Policies { get; set; } = [];

    public IReadOnlyList<string> Groups { get; set; } = [];

    /// <summary>The login name of a directory user, whose name is <c>ldap:DN</c> and who has no groups in an import.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Login { get; init; }
}

/// <summary>An access key.</summary>
public sealed record ImportedKey : ImportedItem
{
    /// <summary>The owner of the key; null for the root of the account.</summary>
    public string? User { get; init; }

    public required string Secret { get; init; }

    public bool Inactive { get; init; }

    public string Description { get; set; } = "";

    public DateTimeOffset? Expires { get; init; }

    /// <summary>A policy that restricts the key; null for all permissions of its user.</summary>
    public string? Policy { get; init; }

    /// <summary>The policy before its translation, which MinIO's admin API returns.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MinioPolicy { get; init; }

    /// <summary>The start of the description that MinIO's admin API returns as the name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MinioName { get; init; }

    /// <summary>Omits the secret, so that it cannot reach a log.</summary>
    public override string ToString() => $"key {Name}";
}

/// <summary>A bucket with its settings.</summary>
public sealed record ImportedBucket : ImportedItem
{
    /// <summary>S3 configuration documents by subresource, such as <c>versioning</c>.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; set; } = new Dictionary<string, string>();

    /// <summary>Its quota; 0 for none.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>True if the source ignores public ACLs, as MinIO does. The bucket then gets IgnorePublicAcls.</summary>
    public bool IgnoresPublicAcls { get; init; }

    /// <summary>Its policy; null for none.</summary>
    public string? Policy { get; init; }

    /// <summary>The settings to remove from an existing bucket, by subresource, and <c>quota</c>.</summary>
    internal IReadOnlyList<string> Removed { get; init; } = [];
}

/// <summary>The items to import.</summary>
public sealed record ImportRequest
{
    /// <summary>The account that receives them. Default: the store's first account.</summary>
    public string? Account { get; init; }

    /// <summary>True to change nothing and only report what would happen.</summary>
    public bool DryRun { get; init; }

    /// <summary>True to overwrite existing items that differ.</summary>
    public bool Replace { get; init; }

    public IReadOnlyList<ImportedItem> Items { get; set; } = [];
}

/// <summary>The outcome for each item. A bucket has an additional result for each setting that does not carry over.</summary>
public sealed record ImportAnswer(IReadOnlyList<ImportResult> Results);

/// <summary>The outcome for one item.</summary>
/// <param name="Kind">policy, group, user, key or bucket.</param>
/// <param name="Name">Its name.</param>
/// <param name="Outcome">What the import did with it.</param>
/// <param name="Reason">What differs or does not carry over, and why.</param>
public sealed record ImportResult(string Kind, string Name, ImportOutcome Outcome, string? Reason = null)
{
    /// <summary>True for a bucket that now ignores public ACLs, as it did at the source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoresPublicAcls { get; init; }

    /// <summary>What is left to do or check: the admin actions of a policy, or an unconfirmed directory user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }

    /// <summary>True if this store may lack a change of the source, such as a restriction.</summary>
    internal bool IsDisputed { get; init; }

    /// <summary>The result for the given item.</summary>
    public static ImportResult Of(ImportedItem item, ImportOutcome outcome, string? reason = null)
    {
        string kind = item switch
        {
            ImportedPolicy => "policy",
            ImportedGroup => "group",
            ImportedUser => "user",
            ImportedKey => "key",
            _ => "bucket",
        };
        return new ImportResult(kind, item.Name, outcome, reason);
    }
}

/// <summary>What became of an item.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ImportOutcome>))]
public enum ImportOutcome
{
    /// <summary>It was not there, and is now.</summary>
    [JsonStringEnumMemberName("made")]
    Made,

    /// <summary>It was there already, just so.</summary>
    [JsonStringEnumMemberName("same")]
    Same,

    /// <summary>It is there, differs, and was left alone.</summary>
    [JsonStringEnumMemberName("differs")]
    Differs,

    /// <summary>It was there, differed, and is now as in the archive.</summary>
    [JsonStringEnumMemberName("replaced")]
    Replaced,

    /// <summary>It does not carry over, or a part of it does not.</summary>
    [JsonStringEnumMemberName("lost")]
    Lost,
}
