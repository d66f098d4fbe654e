namespace Predastore.Http.Policies;

/// <summary>
/// The action that a read of the rewind history needs. No permission for S3 may lead to it. So a bucket policy can only deny it,
/// because <c>s3:*</c> includes writing that policy. And <c>NotAction</c> does not allow it, because imported MinIO policies
/// express <c>s3:*</c> that way.
/// </summary>
internal static class RewindAction
{
    public const string Service = "rewind:";
    public const string Read = Service + "Read";

    /// <summary>Applies to a bucket. <see cref="ScopedActions"/> says which policies can grant it.</summary>
    public const string Restore = Service + "Restore";

    /// <summary><see cref="Read"/> applies both to a bucket and to its objects.</summary>
    public static IReadOnlyList<S3Action> Forms { get; } =
    [
        new(Read, S3ResourceType.Bucket, S3KeyGroups.Listing), new(Read, S3ResourceType.Object, S3KeyGroups.ExistingTags),
        new(Restore, S3ResourceType.Bucket, S3KeyGroups.None),
    ];

    public static bool IsRead(string action) => action.Equals(Read, StringComparison.OrdinalIgnoreCase);

    public static bool IsRestore(string action) => action.Equals(Restore, StringComparison.OrdinalIgnoreCase);

    public static bool IsOfService(string pattern) => pattern.StartsWith(Service, StringComparison.OrdinalIgnoreCase);

    /// <summary>False for an Allow that does not grant the action even if its patterns match.</summary>
    public static bool IsDecidedBy(PolicyStatement statement)
        => statement is { Effect: PolicyEffect.Deny } or { Principals: null, Actions.Not: false };

    /// <summary>The ARN of a deleted bucket. No pattern for S3 buckets matches it.</summary>
    public static string ArnOfDeleted(string name, ulong id) => $"arn:aws:rewind:::deleted/{name}/{id:x}";
}
