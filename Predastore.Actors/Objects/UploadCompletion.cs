using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;

namespace Predastore.Actors.Objects;

/// <summary>
/// Completes a multipart upload with one log entry. 10,000 parts fit into it only packed, without their checksums. So the
/// checksums of a long list are compared with the stored parts first. A part may be uploaded again after that. The state machine
/// notices it by the part's ETag, and by the object's checksum, which the command derives from the parts that were compared.
/// </summary>
public static class UploadCompletion
{
    private const uint PageParts = 1000;

    /// <summary>Proposes the completion with a client's part list.</summary>
    /// <param name="store">The store.</param>
    /// <param name="request">The command without its parts. It is not changed.</param>
    /// <param name="named">The part list.</param>
    /// <param name="cancel">Ends the wait.</param>
    public static async Task<CommandResult> RunAsync(
        IObjectStore store, CompleteUpload request, IReadOnlyList<CompletePart> named, CancellationToken cancel)
    {
        CompleteUpload complete = request.Clone();
        if (PackedParts.TryPack(named) is { } packed)
            complete.PackedParts = packed;
        else if (named.Sum(CommandSize.BytesOf) <= CommandSize.ListBytesMax)
            complete.Parts.AddRange(named);
        else if (await CompareAndPackAsync(store, complete, named, cancel).ConfigureAwait(false) is { } refusal)
            return refusal;

        CommandResult result = await store.ExecuteAsync(new Command { CompleteUpload = complete }, cancel).ConfigureAwait(false);
        return result.Code == ResultCode.ResultBadDigest && request.ExpectedChecksum is null
            ? CommandResults.Refuse(ResultCode.ResultInvalidPart, "A part was uploaded again during the completion.")
            : result;
    }

    // Null, or the refusal.
    private static async Task<CommandResult?> CompareAndPackAsync(
        IObjectStore store, CompleteUpload complete, IReadOnlyList<CompletePart> named, CancellationToken cancel)
    {
        UploadRow? open = null;
        Dictionary<uint, PartRow> stored = [];
        var list = new ListParts { Bucket = complete.Bucket, Key = complete.Key, UploadId = complete.UploadId };
        list.Limit = PageParts;
        await foreach (QueryResult page in store.PagesAsync(new Query { ListParts = list }, cancel).ConfigureAwait(false))
        {
            // Only a completed upload goes on without the comparison: the state machine recognizes a repeated request.
            if (page.Code != ResultCode.ResultOk && page.Upload?.State != UploadState.UploadCompleted)
                return CommandResults.Refuse(page.Code, page.Message);
            open = page.Code == ResultCode.ResultOk ? page.Upload : null;
            foreach (Part part in page.Parts)
                stored[part.Row.Number] = part.Row;
        }

        if (open is not null)
        {
            if (NamedParts.Resolve(named, stored.GetValueOrDefault, out List<PartRow> parts) is { } wrong)
                return wrong;
            complete.ExpectedChecksum ??= MultipartChecksum.Of(open, parts, store.FeatureLevel);
        }

        if (PackedParts.TryPack([.. named.Select(part => new CompletePart { Number = part.Number, Etag = part.Etag })])
            is not { } packed)
            return CommandResults.Refuse(ResultCode.ResultInvalidPart, "The list has an ETag or a number that no part can have.");
        complete.PackedParts = packed;
        return null;
    }
}
