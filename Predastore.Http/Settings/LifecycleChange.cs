using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>Stores new lifecycle rules twice: as the client wrote them, and as the nodes carry them out.</summary>
internal static class LifecycleChange
{
    public const string MinimumHeader = "x-amz-transition-default-minimum-object-size";

    // The document and the rules that are made of it go into one entry of the log.
    private const int StoredBytesMax = CommandSize.DocumentBytesMax;

    /// <exception cref="S3Exception">The rules are refused.</exception>
    public static void Apply(SettingChange change)
    {
        LifecycleRules rules = LifecycleDocument.Read(change.Body);
        byte[] kept = LifecycleDocument.WithIds(change.Body, rules);
        rules.TransitionMinimum = change.Header(MinimumHeader) switch
        {
            null => "",
            { } known when known is "all_storage_classes_128K" or "varies_by_storage_class" => known,
            _ => throw S3Error.InvalidArgument.With(
                "ArgumentName", MinimumHeader, $"{MinimumHeader} must be all_storage_classes_128K or varies_by_storage_class"),
        };
        if (kept.Length + rules.CalculateSize() is > StoredBytesMax and int bytes)
        {
            throw S3Error.EntityTooLarge.Because(
                $"The lifecycle rules of a bucket may take {StoredBytesMax} bytes, and these take {bytes}. "
                + "IDs, prefixes and tags count twice. Use fewer rules, shorter IDs, or less whitespace.");
        }

        change.Update.PutDocuments[LifecycleOf.ClientDocument] = ByteString.CopyFrom(kept);
        change.Update.PutDocuments[LifecycleOf.RulesDocument] = rules.ToByteString();
    }
}
