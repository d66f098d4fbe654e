namespace Predastore.Actors.Metadata;

/// <summary>The events that buckets tell of, as S3 names them in a record. Rows store these names.</summary>
public static class EventNames
{
    public const string Put = "ObjectCreated:Put";
    public const string Post = "ObjectCreated:Post";
    public const string Copy = "ObjectCreated:Copy";
    public const string Complete = "ObjectCreated:CompleteMultipartUpload";
    public const string Delete = "ObjectRemoved:Delete";
    public const string Marker = "ObjectRemoved:DeleteMarkerCreated";
    public const string TagsPut = "ObjectTagging:Put";
    public const string TagsDeleted = "ObjectTagging:Delete";
    public const string AclPut = "ObjectAcl:Put";
    public const string Expired = "LifecycleExpiration:Delete";
    public const string ExpiredMarker = "LifecycleExpiration:DeleteMarkerCreated";
    public const string Transition = "LifecycleTransition";
    public const string ReplicationFailed = "Replication:OperationFailedReplication";

    /// <summary>Reads. Only listeners and rules in MinIO's form get them.</summary>
    public const string Get = "ObjectAccessed:Get", Head = "ObjectAccessed:Head";

    /// <summary>MinIO's events for Object Lock. Only listeners get them.</summary>
    public const string RetentionPut = "ObjectCreated:PutRetention", LegalHoldPut = "ObjectCreated:PutLegalHold";

    /// <summary>Tries a target. No rule can ask for it.</summary>
    public const string Test = "TestEvent";

    /// <summary>All that a rule can ask for.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        Put, Post, Copy, Complete, Delete, Marker, TagsPut, TagsDeleted, AclPut, Expired, ExpiredMarker, Transition,
        ReplicationFailed,
    ];

    /// <summary>What MinIO calls an event.</summary>
    public static string OfMinio(string name) => name switch
    {
        TagsPut => "ObjectCreated:PutTagging",
        TagsDeleted => "ObjectCreated:DeleteTagging",
        Expired => Delete,
        ExpiredMarker => Marker,
        _ => name,
    };

    /// <summary>True if the pattern is the name, or the name's group with a star.</summary>
    public static bool Covers(string pattern, string name)
        => pattern.EndsWith(":*", StringComparison.Ordinal) ? name.AsSpan().StartsWith(pattern.AsSpan()[..^1]) : pattern == name;

    /// <summary>True if a rule asks for events of this name.</summary>
    public static bool Covers(NotificationRule rule, string name) => rule.Events.Any(pattern => Covers(pattern, name));

    /// <summary>True if a rule asks for any reads.</summary>
    public static bool CoversReads(NotificationRule rule) => Covers(rule, Get) || Covers(rule, Head);

    /// <summary>True if a rule asks for this event of this key.</summary>
    public static bool Fits(NotificationRule rule, string name, string key)
        => key.StartsWith(rule.Prefix, StringComparison.Ordinal) && key.EndsWith(rule.Suffix, StringComparison.Ordinal)
            && (Covers(rule, name) || (rule.MinioForm && Covers(rule, OfMinio(name))));

    /// <summary>The event for a version that no request of a client has made.</summary>
    internal static string OfNewVersion(VersionRow row) => row switch
    {
        { DeleteMarker: true } => Marker,
        { Parts: > 0 } => Complete,
        _ => Put,
    };
}
