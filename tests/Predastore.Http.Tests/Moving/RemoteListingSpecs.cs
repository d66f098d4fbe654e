using System.Text;
using System.Xml.Linq;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Moving;
using Predastore.Http.Protocol;
using Predastore.Testing;

namespace Predastore.Http.Tests.Moving;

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
            Assert.Equal(new PageMarkers(marker, marker), page.Next);

            XElement Text(string name, string text) => new(s3 + name, text);

            string Encode(string key)
                => style == 0 ? key : style == 1 ? Uri.EscapeDataString(key) : System.Net.WebUtility.UrlEncode(key);
        });

    [Theory]
    [InlineData("</ListVersionsResult>", "", "not a whole one")]
    [InlineData("<IsTruncated>true</IsTruncated>", "", "whether more follows")]
    [InlineData("b%5B", "", "not where")]
    [InlineData("a+a", "c", "'b' is out of order")]
    [InlineData("a+a", "a%FF", "no UTF-8")]
    [InlineData("<Size>7", "<Size>-7", "no size")]
    [InlineData("2026-01-02", "then", "no time")]
    [InlineData("<VersionId>1", "<VersionId>&#10;", "no ASCII")]
    public void Page_that_could_hide_a_version_should_be_refused(string sound, string damaged, string why)
    {
        Assert.Equal(2, Read(Page).Versions.Count);
        var error = Assert.Throws<InvalidDataException>(() => Read(Page.Replace(sound, damaged, StringComparison.Ordinal)));
        Assert.Contains(why, error.Message, StringComparison.Ordinal);
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(at => texts[at]);

    internal static RemoteListing Read(string text)
        => RemoteListing.Read(RemoteAnswer.DocumentOf(Encoding.UTF8.GetBytes(text)), "");
}
