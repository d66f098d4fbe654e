using System.Text;
using System.Xml.Linq;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Testing;

namespace Predastore.Http.Tests.Remotes;

public sealed class RemoteListingSpecs
{
    internal const string Page =
        "<ListVersionsResult><NextKeyMarker>b%5B</NextKeyMarker><NextVersionIdMarker>2</NextVersionIdMarker>"
        + "<IsTruncated>true</IsTruncated><DeleteMarker><Key>a+a</Key><VersionId>1</VersionId>"
        + "<LastModified>2026-01-01T00:00:00.001Z</LastModified></DeleteMarker><Version><Key>b</Key><VersionId>2</VersionId>"
        + "<LastModified>2026-01-02T00:00:00Z</LastModified><ETag>&#34;e&#34;</ETag><Size>7</Size></Version>"
        + "<EncodingType>url</EncodingType></ListVersionsResult>";

    private static readonly Gen<string> Keys = OneOf(
        "a", "b", " ", "+", "%", "%41", "/", "..", "<", "&", "ü", "\uFF5E", "\U0001F600", "\t").Array[1, 4].Select(string.Concat);

    private static readonly Gen<ListedVersion> Versions = Gen.Select(
        Keys, OneOf("null", "a+b/c=", "3sL4k.J"), Gen.Bool, Gen.ULong[0, 5UL << 40], Gen.Long[0, 4_000_000_000_000],
        (key, id, isMarker, size, ms) => isMarker
            ? new ListedVersion { Key = key, Id = id, ModifiedMs = ms, DeleteMarker = true }
            : new ListedVersion { Key = key, Id = id, ModifiedMs = ms, Size = size, Etag = $"{size:x}-2" });

    [Fact]
    public void Page_should_be_read_as_it_was_written_in_the_way_of_any_store()
        => Gen.Select(Versions.Array[0, 12], Gen.Int[0, 2], Keys).Seeded().Sample((drawn, style, marker) =>
        {
            ListedVersion[] versions =
                [.. drawn.OrderBy(one => Convert.ToHexString(Encoding.UTF8.GetBytes(one.Key)), StringComparer.Ordinal)];
            if (versions.Zip(versions.Skip(1)).Count(pair => pair.First.DeleteMarker != pair.Second.DeleteMarker) == 1)
                versions = [.. versions.DistinctBy(one => one.Key)];
            XNamespace s3 = "http://s3.amazonaws.com/doc/2006-03-01/";
            var root = new XElement(
                s3 + "ListVersionsResult",
                Text("IsTruncated", "true"), Text("NextKeyMarker", Encode(marker)), Text("NextVersionIdMarker", marker),
                versions.Select(one => new XElement(
                    s3 + (one.DeleteMarker ? "DeleteMarker" : "Version"),
                    Text("Key", Encode(one.Key)), Text("VersionId", one.Id),
                    Text("LastModified", HttpDate.FormatIsoExact(one.ModifiedMs)),
                    one.DeleteMarker ? null : new[] { Text("ETag", $"\"{one.Etag}\""), Text("Size", $"{one.Size}") })),
                style == 0 ? null : Text("EncodingType", "url"));

            RemoteListing page = Read(root.ToString(SaveOptions.DisableFormatting));
            Assert.Equal(versions, page.Versions);
            Assert.Equal(
                new PageMarkers(Encode(marker) == versions.LastOrDefault()?.Key ? Encode(marker) : marker, marker), page.Next);

            XElement Text(string name, string text) => new(s3 + name, text);

            string Encode(string key)
                => style == 0 ? key : style == 1 ? Uri.EscapeDataString(key) : System.Net.WebUtility.UrlEncode(key);
        });

    [Theory]
    [InlineData("</ListVersionsResult>", "", "not a complete S3 listing")]
    [InlineData("<IsTruncated>true</IsTruncated>", "", "no valid IsTruncated")]
    [InlineData("b%5B", "", "no valid marker")]
    [InlineData("a+a", "a%FF", "not valid UTF-8")]
    [InlineData("<Size>7", "<Size>-7", "no size")]
    [InlineData("2026-01-02", "then", "no valid LastModified")]
    [InlineData("<VersionId>1", "<VersionId>&#10;", "not ASCII")]
    public void Page_that_could_hide_a_version_should_be_refused(string sound, string damaged, string why)
    {
        Assert.Equal(2, Read(Page).Versions.Count);
        var error = Assert.Throws<InvalidDataException>(() => Read(Page.Replace(sound, damaged, StringComparison.Ordinal)));
        Assert.Contains(why, error.Message, StringComparison.Ordinal);
    }

    /// <summary>Each entry is a key, a version (v) or delete marker (m), and its second. A star marks the latest.</summary>
    [Theory]
    [InlineData("av1* zv1 zm2*", "av1 zm2 zv1")]
    [InlineData("av1 zv1* am2*", "am2 av1 zv1")]
    [InlineData("am3* am1 av2 zv1*", "am3 av2 am1 zv1")]
    [InlineData("av1 am1*", "am1 av1")]
    [InlineData("av1* am2", "av1 am2")]
    [InlineData("av3* av1 am2 bv1*", "av3 av1 am2 bv1")]
    [InlineData("bv1* av1*", "av1 bv1", true)]
    [InlineData("av1 av2*", null)]
    [InlineData("av1* am2*", null)]
    [InlineData("av1 am2* bv1*", null)]
    public void Versions_and_markers_should_be_merged_unless_they_contradict(string sent, string? wanted, bool isUnsorted = false)
    {
        string page = "<ListVersionsResult><IsTruncated>false</IsTruncated>" + string.Concat(sent.Split(' ').Select(one =>
            new XElement(
                one[1] == 'v' ? "Version" : "DeleteMarker", new XElement("Key", one[..1]), new XElement("VersionId", one[..3]),
                new XElement("IsLatest", one.EndsWith('*')), new XElement("Size", 1),
                new XElement("LastModified", $"2026-01-01T00:00:0{one[2]}Z")))) + "</ListVersionsResult>";
        if (wanted is null)
            Assert.Contains(
                "--current-only", Assert.Throws<InvalidDataException>(() => Read(page)).Message, StringComparison.Ordinal);
        else
            Assert.Equal((wanted, isUnsorted),
                (string.Join(' ', Read(page).Versions.Select(one => one.Id)), Read(page).WasUnsorted));
    }

    /// <summary>Tested only against a mock of Ceph.</summary>
    [Theory]
    [InlineData("100%25+done.pdf", "100% done.pdf")]
    [InlineData("a%2Bb", "a+b")]
    public void Marker_that_is_not_encoded_should_be_taken_as_it_is(string key, string marker) => Assert.Equal(
        marker,
        Read(Page.Replace("a+a", "0", StringComparison.Ordinal).Replace("<Key>b<", $"<Key>{key}<", StringComparison.Ordinal)
            .Replace("b%5B", marker, StringComparison.Ordinal)).Next!.Key);

    [Theory]
    [InlineData("<GetBucketVersioningResponse><Status>Enabled</Status></GetBucketVersioningResponse>", "VersioningConfiguration")]
    [InlineData("<GetBucketVersioningResponse/>", "VersioningConfiguration")]
    [InlineData("<ListPartsResponse><UploadId>u</UploadId><IsTruncated>false</IsTruncated></ListPartsResponse>",
        "ListPartsResult")]
    [InlineData("<GetObjectTaggingResponse><TagSet/></GetObjectTaggingResponse>", "Tagging")]
    [InlineData("<Any><Status>ON</Status></Any>", "LegalHold")]
    [InlineData("<Any><IsTruncated>false</IsTruncated><KeyCount>0</KeyCount></Any>", "ListBucketResult")]
    [InlineData("<ListBucketResult><IsTruncated>false</IsTruncated><Version/></ListBucketResult>", "ListBucketResult")]
    [InlineData("<html><body/></html>", "html")]
    public void Document_should_be_known_by_its_children(string text, string root)
        => Assert.Equal(root, RemoteResponse.DocumentOf(Encoding.UTF8.GetBytes(text))!.Name);

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(at => texts[at]);

    internal static RemoteListing Read(string text)
        => RemoteListing.Read(RemoteResponse.DocumentOf(Encoding.UTF8.GetBytes(text)), "");
}
