using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A replica must be encrypted if the client has asked for SSE-S3 or SSE-KMS, or if the source bucket has default encryption. The
/// cluster's own encryption of every object does not count, or nothing could be sent to a target without encryption.
/// </summary>
internal static class ReplicaEncryption
{
    public static bool IsRequired(S3TargetContext context, VersionRow version)
        => version.InnerSeal is not null || version.Attributes?.SseS3 == true || context.HasDefaultEncryption;

    /// <summary>True if a HEAD response shows no encryption, although the version requires it.</summary>
    public static bool IsMissing(S3TargetContext context, VersionRow version, VersionRow head)
        => IsRequired(context, version) && head.Attributes?.SseS3 != true;

    /// <summary>Throws unless the target has encrypted the version just written. An unencrypted replica is deleted.</summary>
    public static async Task ConfirmAsync(S3TargetKey key, VersionRow version, S3TargetVersion written)
    {
        S3TargetContext context = key.Context;
        if (written.IsEncrypted || !IsRequired(context, version)
            || (await key.HeadAsync(written.Id).ConfigureAwait(false) is { } head && !IsMissing(context, version, head)))
            return;
        context.Checks.ForgetEncryption();
        try
        {
            await context.Client.DeleteAsync(key.Name(written.Id), bypassGovernance: false, context.Cancel).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException)
        {
            throw StoredPlain();
        }

        throw Refusal("The target has stored it without encryption, so the replica was deleted.");
    }

    public static S3TargetRefusalException StoredPlain()
        => Refusal("The target has stored it without encryption. Delete that version at the target.");

    public static S3TargetRefusalException Refusal(string reason) => new(
        ReplicationFaultKind.Unsupported,
        "It must be encrypted, because its upload or the default encryption of its bucket asks for that. Set up encryption at "
        + $"the target, or exclude such objects from the rule. {reason}");
}
