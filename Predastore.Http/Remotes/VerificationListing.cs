using System.Globalization;
using System.Text;
using Predastore.Actors.Migration;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Remotes;

/// <summary>
/// The listings that verify a migration. To expose keys that the scan missed, they use a different operation or page size, follow
/// only the store's own tokens and markers, and assume no order.
/// </summary>
internal sealed class VerificationListing(RemoteStore store, string bucket)
{
    // A prime, so that pages end at different keys than in the scan.
    private const int PageEntries = 701;
    private const int CursorBytesMax = 48 << 10;
    private const char ByToken = 't', ByMarker = 'm';

    /// <summary>Uses ListObjectsV2, or ListObjects (V1) if the scan used V2 or the store lacks V2.</summary>
    public async Task<VerificationPage> CurrentAsync(string cursor, bool hasVersions, CancellationToken cancel)
    {
        bool byMarker = cursor.Length > 0 ? cursor[0] == ByMarker : !hasVersions;
        RemoteResponse response = await RequestAsync(byMarker);
        if (cursor.Length == 0 && response.IsUnsupported)
            response = await RequestAsync(!byMarker);
        RemoteListing page = await store.ParseListingAsync(response, bucket, "", allowsMarker: true, cancel);
        return PageOf(page, cursor, page.Next is null ? "" : $"{(page.IsByMarker ? ByMarker : ByToken)}{page.Next.Key}");

        Task<RemoteResponse> RequestAsync(bool useV1) => store.Health.ListAsync(
            CallOf("").With("list-type", useV1 ? null : "2")
                .With(useV1 ? "marker" : "continuation-token", cursor.Length > 0 ? cursor[1..] : null),
            bucket, cancel);
    }

    /// <summary>
    /// Uses ListObjectVersions. The cursor is a stack of the remaining prefixes, each with its key and version markers.
    /// </summary>
    public async Task<VerificationPage> HistoryAsync(string cursor, CancellationToken cancel)
    {
        List<string> stack = cursor.Length > 0 ? [.. cursor.Split('\0')] : ["", "", ""];
        (string prefix, string key, string id) = (stack[^3], stack[^2], stack[^1]);
        stack.RemoveRange(stack.Count - 3, 3);
        RemoteCall call = CallOf(prefix).With("versions").With("key-marker", OrNull(key)).With("version-id-marker", OrNull(id));
        RemoteListing page = await store.ParseListingAsync(
            await store.Health.ListAsync(call, bucket, cancel), bucket, prefix, false, cancel);
        if (page.Next is { } next)
            stack.AddRange([prefix, next.Key, next.Version ?? ""]);
        if (page is { Next: not null, Versions: [.., { Key: var last }] })
        {
            for (int slash = last.IndexOf('/', Math.Max(1, prefix.Length)); slash > 0; slash = last.IndexOf('/', slash + 1))
            {
                if (key.StartsWith(last[..(slash + 1)], StringComparison.Ordinal))
                    continue;
                foreach (string skipped in await SkippedPrefixesAsync(last[..slash], cancel))
                    stack.AddRange([skipped, "", ""]);
            }
        }

        return PageOf(page, cursor, string.Join('\0', stack));
    }

    // A store that lists directory by directory reaches "logs.txt" and "logs-old/" after "logs/", although they sort before it.
    // If a page ends inside "logs/", its marker skips them. This returns the prefixes of such keys: "logs." and "logs-".
    private async Task<IEnumerable<string>> SkippedPrefixesAsync(string directory, CancellationToken cancel)
    {
        RemoteResponse response = await store.Health.ListAsync(
            CallOf(directory).With("versions").With("delimiter", "/"), bucket, cancel);
        if (response is not { IsOk: true, Document: { Name: RemoteListing.OfVersions } root })
            throw store.Connection.Refusal(response, $"list the bucket {bucket} with a delimiter");
        try
        {
            IEnumerable<char> characters = RemoteListing.NamesOf(root)
                .Where(name => name.Length > directory.Length).Select(name => name[directory.Length]);
            if (root.TextOf("IsTruncated") == "true")
                characters = characters.Concat(Enumerable.Range(' ', '/' - ' ').Select(character => (char)character));
            return [.. characters.Where(character => character is > '\0' and < '/').Distinct()
                .Select(character => directory + character)];
        }
        catch (InvalidDataException error)
        {
            throw store.InvalidListing(bucket, error);
        }
    }

    private RemoteCall CallOf(string prefix) => (RemoteCall.Of(bucket) with { BytesMax = RemoteStore.PageBytesMax })
        .With("encoding-type", "url")
        .With("prefix", OrNull(prefix))
        .With("max-keys", PageEntries.ToString(CultureInfo.InvariantCulture));

    private VerificationPage PageOf(RemoteListing page, string cursor, string next)
    {
        if (next.Length > 0 && next == cursor)
            throw store.RepeatedPage(bucket);
        return Encoding.UTF8.GetByteCount(next) <= CursorBytesMax
            ? new VerificationPage(page.Versions, next)
            : throw store.Connection.Unusable(
                $"has too many nested prefixes in {bucket} to verify its versions. You can {RemoteStore.CurrentOnlyAdvice}");
    }
}
