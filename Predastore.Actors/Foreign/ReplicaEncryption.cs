using Predastore.Actors.Metadata;

namespace Predastore.Actors.Foreign;

/// <summary>
/// A replica must be encrypted if the client has asked for SSE-S3 or SSE-KMS, or if the source bucket has default encryption.
/// That the cluster encrypts every object does not count, or nothing would reach a target without encryption.
/// </summary>
internal static class ReplicaEncryption
{
    public static bool IsRequired(ForeignLink link, VersionRow version)
        => version.InnerSeal is not null || version.Attributes?.SseS3 == true || link.HasDefaultEncryption;

    /// <summary>True if a head shows no encryption, although the version needs it.</summary>
    public static bool IsMissing(ForeignLink link, VersionRow version, VersionRow head)
        => IsRequired(link, version) && head.Attributes?.SseS3 != true;

    /// <summary>Throws unless the target has encrypted what was just written. It does not leave the plain bytes there.</summary>
    public static async Task ConfirmAsync(ForeignKey key, VersionRow version, ForeignWritten written)
    {
        ForeignLink link = key.Link;
        if (written.IsEncrypted || !IsRequired(link, version)
            || (await key.HeadAsync(written.Id).ConfigureAwait(false) is { } head && !IsMissing(link, version, head)))
            return;
        link.Checks.ForgetEncryption();
        try
        {
            await link.Other.DeleteAsync(key.Name(written.Id), bypasses: false, link.Cancel).ConfigureAwait(false);
        }
        catch (ForeignRefusalException)
        {
            throw StoredPlain();
        }

        throw Refusal("The target has stored it without encryption, so the replica was deleted again.");
    }

    public static ForeignRefusalException StoredPlain()
        => Refusal("The target has stored it without encryption. Delete that version there.");

    public static ForeignRefusalException Refusal(string why) => new(
        LinkFault.Unsupported,
        "It must be encrypted, because its upload or the default encryption of its bucket asks for that. Set up encryption at "
        + $"the target, or leave such objects out of the rule. {why}");
}
