using System.Globalization;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>What all listings share: their parameters and how keys are written.</summary>
internal sealed class Listing
{
    private const int PageMax = 1000, PartBytes = 500, EmptyPagesMax = 10;

    private readonly bool _encode;

    public Listing(S3Request request, string limitParameter = "max-keys")
    {
        Prefix = request.Query("prefix") ?? "";
        Delimiter = request.Query("delimiter") ?? "";
        string? encoding = request.Query("encoding-type");
        if (encoding is not null && !encoding.Equals("url", StringComparison.OrdinalIgnoreCase))
            throw S3Error.InvalidArgument.With("ArgumentName", "encoding-type", "Invalid Encoding Method specified in Request");
        _encode = encoding is not null;
        Asked = PageMax;
        if (request.Target[limitParameter] is { Length: > 0 } text)
        {
            Asked = int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int asked) && asked >= 0
                ? asked
                : throw S3Error.InvalidArgument.With("ArgumentName", limitParameter, $"Argument {limitParameter} must be an integer between 0 and 2147483647");
        }
    }

    public string Prefix { get; }

    public string Delimiter { get; }

    /// <summary>As the client asked.</summary>
    public int Asked { get; }

    /// <summary>What a page holds at most.</summary>
    public int Limit => Math.Min(Asked, PageMax);

    /// <summary>Reads the page of a listing, and charges its size.</summary>
    /// <exception cref="S3Exception">The query was refused.</exception>
    public static async Task<QueryResult> PageAsync(S3Request request, Query query)
    {
        QueryResult page = await request.Store.QueryAsync(query, request.Cancel);
        StoreResults.Require(page.Code, page.Message);
        request.Memory?.NotePage(page.Entries.Sum(RowMemory.Of) + (page.Parts.Count * PartBytes));
        return page;
    }

    /// <summary>Reads a page of objects, or of all versions if <paramref name="afterVersion"/> is not null.</summary>
    public async Task<QueryResult> VersionsAsync(S3Request request, string after, string? afterVersion = null)
    {
        var list = new ListVersions
        {
            Bucket = request.Bucket,
            Prefix = Prefix,
            Delimiter = Delimiter,
            After = after,
            AfterVersion = afterVersion ?? "",
            Limit = (uint)Limit,
            Brief = !ListedMetadata.IsWanted(request),
            AllVersions = afterVersion is not null,
        };

        // Some clients take an empty page for an empty folder. Each query is short, so other requests get their turn between them.
        var query = new Query { ListVersions = list };
        for (int pages = 1; ; pages++)
        {
            QueryResult page = await PageAsync(request, query);
            if (page.Entries.Count > 0 || pages == EmptyPagesMax || query.NextPage(page) is not { } next)
                return page;
            query = next;
        }
    }

    /// <summary>A key or a part of one, as the client wants it.</summary>
    public string Text(string key) => _encode ? PercentCoding.Encode(key, keepSlash: true) : key;

    /// <summary>Delimiter and EncodingType, where they were asked for.</summary>
    public void WriteDelimiterAndEncoding(S3XmlWriter xml)
        => xml.Element("Delimiter", Delimiter.Length > 0 ? Text(Delimiter) : null)
            .Element("EncodingType", _encode ? "url" : null);

    /// <summary>Common prefixes of a page.</summary>
    public void WritePrefixes(S3XmlWriter xml, IEnumerable<ListEntry> entries)
    {
        foreach (ListEntry entry in entries.Where(entry => entry.CommonPrefix.Length > 0))
            xml.Open("CommonPrefixes").Element("Prefix", Text(entry.CommonPrefix)).Close();
    }

    /// <summary>A version that was moved in keeps the milliseconds that its old store has listed.</summary>
    public static string TimeOf(VersionRow version)
        => Stamp.IsImported(version.Position) ? HttpDate.FormatIsoExact(version.ModifiedMs) : HttpDate.FormatIso(version.ModifiedMs);

    /// <summary>Objects of a page.</summary>
    public void WriteContents(S3XmlWriter xml, S3Request request, IEnumerable<ListEntry> entries, bool withOwner)
    {
        foreach (VersionRow version in entries.Where(entry => entry.CommonPrefix.Length == 0).Select(entry => entry.Version))
        {
            xml.Open("Contents").Element("Key", Text(version.Key)).Element("LastModified", TimeOf(version))
                .Element("ETag", ETags.Quote(version.Etag));
            WriteChecksumKind(xml, version);
            xml.Element("Size", (long)version.Size);
            if (withOwner)
                Owners.Write(xml, "Owner", request, version.Owner);
            xml.Element("StorageClass", StorageClass(version.Attributes));
            ListedMetadata.Write(xml, request, version);
            xml.Close();
        }
    }

    /// <summary>Algorithm and type of a version's checksum, if it has one; its value is no matter of listings.</summary>
    public static void WriteChecksumKind(S3XmlWriter xml, VersionRow version)
    {
        if (version.Checksum is { } checksum && ChecksumHash.BytesOf(checksum.Algorithm) > 0)
            WriteChecksumKind(xml, checksum.Algorithm, checksum.Type);
    }

    /// <summary>Algorithm and type of an upload's checksum, if it was begun with one.</summary>
    public static void WriteChecksumKind(S3XmlWriter xml, UploadRow upload)
    {
        if (ChecksumHash.BytesOf(upload.ChecksumAlgorithm) > 0)
            WriteChecksumKind(xml, upload.ChecksumAlgorithm, upload.ChecksumType);
    }

    /// <summary>STANDARD unless the client named another.</summary>
    public static string StorageClass(Attributes? attributes) => attributes is { StorageClass.Length: > 0 } ? attributes.StorageClass : "STANDARD";

    /// <summary>An opaque token for a place in a listing.</summary>
    public static string Token(string after) => Convert.ToBase64String(Encoding.UTF8.GetBytes("1" + after))
        .Replace('+', '-').Replace('/', '_');

    /// <summary>Reads a token.</summary>
    public static string FromToken(string token)
    {
        try
        {
            string text = Encoding.UTF8.GetString(Convert.FromBase64String(token.Replace('-', '+').Replace('_', '/')));
            if (text.Length > 0 && text[0] == '1')
                return text[1..];
        }
        catch (FormatException)
        {
            // Not one of ours.
        }

        throw S3Error.InvalidArgument.With("ArgumentName", "continuation-token", "The continuation token provided is incorrect");
    }

    private static void WriteChecksumKind(S3XmlWriter xml, ChecksumAlgorithm algorithm, ChecksumType type)
        => xml.Element("ChecksumAlgorithm", ChecksumNames.Name(algorithm)).Element("ChecksumType", ChecksumNames.Name(type));
}
