using System.Globalization;
using System.Text;
using Predastore.Actors.Migration;

namespace Predastore.Http.Remotes;

/// <summary>
/// The listings that verify a migration. They use another operation or page size than the first listing, follow only the store's
/// own tokens and markers, and assume no order.
/// </summary>
internal sealed class SecondListing(RemoteStore store, string bucket)
{
    // A prime, so that pages end at other keys than in the first listing.
    private const int PageEntries = 701;
    private const int CursorBytesMax = 48 << 10;
    private const char ByToken = 't', ByMarker = 'm';

    /// <summary>ListObjectsV2; or ListObjects, if the first listing was ListObjectsV2 or the store has nothing else.</summary>
    public async Task<SecondPage> CurrentAsync(string cursor, bool hasVersions, CancellationToken cancel)
    {
        bool byMarker = cursor.Length > 0 ? cursor[0] == ByMarker : !hasVersions;
        RemoteResponse answer = await AskAsync(byMarker);
        if (cursor.Length == 0 && answer.IsUnsupported)
            answer = await AskAsync(!byMarker);
        RemoteListing page = await store.ListingOfAsync(answer, bucket, "", allowsMarker: true, cancel);
        return PageOf(page, cursor, page.Next is null ? "" : $"{(page.IsByMarker ? ByMarker : ByToken)}{page.Next.Key}");

        Task<RemoteResponse> AskAsync(bool isFirstVersion) => store.Line.SendAsync(
            CallOf("").With("list-type", isFirstVersion ? null : "2")
                .With(isFirstVersion ? "marker" : "continuation-token", cursor.Length > 0 ? cursor[1..] : null),
            cancel);
    }

    /// <summary>ListObjectVersions. The cursor is a stack of the prefixes that are left, each with its two markers.</summary>
    public async Task<SecondPage> HistoryAsync(string cursor, CancellationToken cancel)
    {
        List<string> stack = cursor.Length > 0 ? [.. cursor.Split('\0')] : ["", "", ""];
        (string prefix, string key, string id) = (stack[^3], stack[^2], stack[^1]);
        stack.RemoveRange(stack.Count - 3, 3);
        RemoteCall call = CallOf(prefix).With("versions").With("key-marker", OrNull(key)).With("version-id-marker", OrNull(id));
        RemoteListing page = await store.ListingOfAsync(await store.Line.SendAsync(call, cancel), bucket, prefix, false, cancel);
        if (page.Next is { } next)
            stack.AddRange([prefix, next.Key, next.Version ?? ""]);
        if (page is { Next: not null, Versions: [.., { Key: var last }] })
        {
            for (int slash = last.IndexOf('/', Math.Max(1, prefix.Length)); slash > 0; slash = last.IndexOf('/', slash + 1))
            {
                if (key.StartsWith(last[..(slash + 1)], StringComparison.Ordinal))
                    continue;
                foreach (string neighbour in await NeighboursAsync(last[..slash], cancel))
                    stack.AddRange([neighbour, "", ""]);
            }
        }

        return PageOf(page, cursor, string.Join('\0', stack));
    }

    private static string? OrNull(string text) => text.Length > 0 ? text : null;

    // A store that lists directory by directory comes to "logs.txt" and "logs-old/" after "logs/", although they sort before it.
    // If a page ends within "logs/", its marker skips them. These are the prefixes of such keys: "logs." and "logs-".
    private async Task<IEnumerable<string>> NeighboursAsync(string directory, CancellationToken cancel)
    {
        RemoteResponse answer = await store.Line.SendAsync(CallOf(directory).With("versions").With("delimiter", "/"), cancel);
        if (answer is not { IsOk: true, Document: { Name: RemoteListing.OfVersions } root })
            throw store.Line.Refusal(answer, $"list the bucket {bucket} with a delimiter");
        try
        {
            IEnumerable<char> letters = RemoteListing.NamesOf(root)
                .Where(name => name.Length > directory.Length).Select(name => name[directory.Length]);
            if (root.TextOf("IsTruncated") == "true")
                letters = letters.Concat(Enumerable.Range(' ', '/' - ' ').Select(letter => (char)letter));
            return [.. letters.Where(letter => letter is > '\0' and < '/').Distinct().Select(letter => directory + letter)];
        }
        catch (InvalidDataException error)
        {
            throw store.Untrusted(bucket, error);
        }
    }

    private RemoteCall CallOf(string prefix) => (RemoteCall.Of(bucket) with { BytesMax = RemoteStore.PageBytesMax })
        .With("encoding-type", "url")
        .With("prefix", OrNull(prefix))
        .With("max-keys", PageEntries.ToString(CultureInfo.InvariantCulture));

    private SecondPage PageOf(RemoteListing page, string cursor, string next)
    {
        if (next.Length > 0 && next == cursor)
            throw store.SamePage(bucket);
        return Encoding.UTF8.GetByteCount(next) <= CursorBytesMax
            ? new SecondPage(page.Versions, next)
            : throw store.Line.Unusable(
                $"has too many nested prefixes in {bucket} to verify its versions. You can {RemoteStore.CurrentOnlyAdvice}");
    }
}
