using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A replica must be encrypted if the client has asked for SSE-S3 or SSE-KMS, or if the source bucket has default encryption.
/// That the cluster encrypts every object does not count, or nothing would reach a target without encryption.
/// </summary>
internal static class ReplicaEncryption
{
    public static bool IsRequired(S3TargetPair link, VersionRow version)
        => version.InnerSeal is not null || version.Attributes?.SseS3 == true || link.HasDefaultEncryption;

    /// <summary>True if a head shows no encryption, although the version needs it.</summary>
    public static bool IsMissing(S3TargetPair link, VersionRow version, VersionRow head)
        => IsRequired(link, version) && head.Attributes?.SseS3 != true;

    /// <summary>Throws unless the target has encrypted what was just written. It does not leave the plain bytes there.</summary>
    public static async Task ConfirmAsync(S3TargetKey key, VersionRow version, S3TargetVersion written)
    {
        S3TargetPair link = key.Link;
        if (written.IsEncrypted || !IsRequired(link, version)
            || (await key.HeadAsync(written.Id).ConfigureAwait(false) is { } head && !IsMissing(link, version, head)))
            return;
        link.Checks.ForgetEncryption();
        try
        {
            await link.Other.DeleteAsync(key.Name(written.Id), bypasses: false, link.Cancel).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException)
        {
            throw StoredPlain();
        }

        throw Refusal("The target has stored it without encryption, so the replica was deleted again.");
    }

    public static S3TargetRefusalException StoredPlain()
        => Refusal("The target has stored it without encryption. Delete that version there.");

    public static S3TargetRefusalException Refusal(string why) => new(
        ReplicationFaultKind.Unsupported,
        "It must be encrypted, because its upload or the default encryption of its bucket asks for that. Set up encryption at "
        + $"the target, or leave such objects out of the rule. {why}");
}
