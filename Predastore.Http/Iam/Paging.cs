using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>Pages of lists: <c>MaxItems</c> and <c>Marker</c> of a call, <c>IsTruncated</c> and <c>Marker</c> of an answer.</summary>
internal static class Paging
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    /// <summary>A page of the rows of a kind whose path begins as the call says, and the elements that end it.</summary>
    public static async Task<(List<IdentityRow> Page, IEnumerable<XElement> End)> PageAsync(IamCall call, IdentityType kind)
    {
        int limit = call.Number("MaxItems", PageDefault, 1, PageMax);
        var query = new ListIdentities { Kind = kind, After = call["Marker"] is { } marker ? Read(marker) : "" };
        var rows = new List<IdentityRow>();
        QueryResult page;
        do
        {
            query.Limit = (uint)(limit - rows.Count);
            page = await call.ListAsync(query);
            rows.AddRange(page.Identities.Where(row => HasPath(call, row)));
            query.After = page.NextAfter;
        }
        while (page.Truncated && rows.Count < limit && rows.Sum(RowMemory.Of) < RowMemory.PageBytesMax);
        return (rows, End(page.Truncated ? page.NextAfter : null));
    }

    /// <summary>True if the path of a row begins as <c>PathPrefix</c> says.</summary>
    public static bool HasPath(IamCall call, IdentityRow row)
        => row.Path.Length == 0 || row.Path.StartsWith(call["PathPrefix"] ?? "/", StringComparison.Ordinal);

    /// <summary>A page of what is there in whole.</summary>
    public static object[] List<T>(IamCall call, string name, IReadOnlyList<T> all, Func<T, object?> show)
    {
        (T[] page, IEnumerable<XElement> end) = Cut(call, all);
        return [IamXml.List(name, page, show), .. end];
    }

    /// <summary>The items of that page, and the elements that end it.</summary>
    public static (T[] Page, IEnumerable<XElement> End) Cut<T>(IamCall call, IReadOnlyList<T> all)
    {
        int limit = call.Number("MaxItems", PageDefault, 1, PageMax);
        int from = call["Marker"] is { } marker && int.TryParse(Read(marker), out int at) && at >= 0 ? Math.Min(at, all.Count) : 0;
        int end = Math.Min(all.Count, from + limit);
        return ([.. all.Skip(from).Take(end - from)], End(end < all.Count ? $"{end}" : null));
    }

    private static IEnumerable<XElement> End(string? next)
    {
        yield return IamXml.Flag("IsTruncated", next is not null);
        if (next is not null)
            yield return new XElement("Marker", Convert.ToBase64String(Encoding.UTF8.GetBytes(next)));
    }

    private static string Read(string marker)
    {
        byte[] bytes = new byte[marker.Length];
        return Convert.TryFromBase64String(marker, bytes, out int length)
            ? Encoding.UTF8.GetString(bytes, 0, length)
            : throw IamError.Invalid("Marker is not a value from a previous response.");
    }
}
