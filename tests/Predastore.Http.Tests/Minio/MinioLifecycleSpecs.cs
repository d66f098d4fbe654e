using System.Text;
using Predastore.Actors.Lifecycle;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Minio;

public sealed class MinioLifecycleSpecs : IDisposable
{
    private const string Days = "<Rule><ID>a</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter><Expiration><Days>30</Days></Expiration></Rule>";
    private const string AllVersions = "<Rule><ID>b</ID><Status>Enabled</Status><Filter><And><Prefix></Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>"
        + "<Expiration><Days>3</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration></Rule>";
    private const string Markers = "<Rule><ID>c</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter><DelMarkerExpiration><Days>7</Days></DelMarkerExpiration></Rule>";
    private const string Newer =
        "<NoncurrentVersionExpiration><NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration>";
    private const string Tier = "<Transition><Days>5</Days><StorageClass>WARM</StorageClass></Transition>";
    private const string Expires = "<Expiration><Days>90</Days></Expiration>";
    private const string Changed = "<ExpiryUpdatedAt>2026-12-23T07:07:55.382807395Z</ExpiryUpdatedAt>";

    private readonly MinioExport _export = new();

    public void Dispose() => _export.Dispose();

    [Fact]
    public void Rules_as_MinIO_exports_them_should_be_rules_here()
    {
        (string text, MinioImport import) = Read(Days + AllVersions + Changed);
        Assert.Equal([30u, 3u], LifecycleDocument.Read(Encoding.UTF8.GetBytes(text)).Rules.Select(rule => rule.ExpireDays));
        Assert.Contains("rule b also deletes older versions", Assert.Single(import.Losses).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Rule_that_this_store_lacks_should_be_named_and_leave_the_others()
    {
        (string text, MinioImport import) = Read(Markers + Days + Changed);
        Assert.Equal("a", Assert.Single(LifecycleDocument.Read(Encoding.UTF8.GetBytes(text)).Rules).Id);
        Assert.Contains("rule c deletes delete markers", Assert.Single(import.Losses).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Newer, "{ 'noncurrentDays': 1, 'newerNoncurrent': 3 }", "a day after")]
    [InlineData(Tier + Expires, "{ 'expireDays': 90 }", "to the tier WARM")]
    [InlineData(Tier, null, "to the tier WARM")]
    [InlineData("<Transition><StorageClass>GLACIER</StorageClass></Transition>", null, "to the tier GLACIER")]
    [InlineData(
        "<NoncurrentVersionTransition><NoncurrentDays>5</NoncurrentDays>"
            + "<StorageClass>WARM</StorageClass></NoncurrentVersionTransition>",
        null, "to the tier WARM")]
    [InlineData("<Filter><Suffix>.tmp</Suffix></Filter>" + Expires, null, "is left out")]
    [InlineData("<Expiration><Days>0</Days></Expiration>", null, "is left out")]
    public void Each_rule_should_be_judged_alone(string parts, string? becomes, string loss)
    {
        (string text, MinioImport import) = Read($"{Days}<Rule><ID>z</ID><Status>Enabled</Status>{parts}</Rule>{Changed}");
        LifecycleRules rules = LifecycleDocument.Read(Encoding.UTF8.GetBytes(text));

        Assert.Equal(("tmp/", 30u), (rules.Rules[0].Prefix, rules.Rules[0].ExpireDays));
        LifecycleRule? expected = becomes is null ? null : LifecycleRule.Parser.ParseJson(becomes.Replace('\'', '"'));
        expected?.MergeFrom(new LifecycleRule { Id = "z", Enabled = true });
        Assert.Equal(expected, rules.Rules.Skip(1).SingleOrDefault());
        Assert.Matches($"rule z .*{loss}", Assert.Single(import.Losses).Reason);
    }

    [Theory]
    [InlineData(" ", " ")]
    [InlineData("a&#xD;", "a\r")]
    public void Prefix_should_stay_as_it_is(string written, string prefix)
    {
        string text = Read(Days.Replace("tmp/", written, StringComparison.Ordinal)).Text;
        Assert.Equal(prefix, LifecycleDocument.Read(Encoding.UTF8.GetBytes(text)).Rules[0].Prefix);
    }

    [Fact]
    public void Rules_that_were_all_removed_should_be_no_setting()
        => Assert.Empty(Import(Changed).Items.OfType<ImportedBucket>().Single().Settings);

    private (string Text, MinioImport Import) Read(string rules)
    {
        MinioImport import = Import(rules);
        return (import.Items.OfType<ImportedBucket>().Single().Settings["lifecycle"], import);
    }

    private MinioImport Import(string rules) => MinioImport.Read(
        null,
        _export.Write("buckets.zip", ("photos/lifecycle.xml", Encoding.UTF8.GetBytes($"<LifecycleConfiguration>{rules}</LifecycleConfiguration>"))),
        null, DateTimeOffset.UtcNow);
}
