using System.Net;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Replication.S3;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>
/// What a third-party S3 target responds to replication. Its listings are those of a migration. Nothing here connects.
/// </summary>
public sealed partial class FuzzSpecs
{
    private static readonly string[] S3TargetGrammar =
    [
        "<Error>", "</Error>", "<Code>", "</Code>", "<Tagging>", "</Tagging>", "<Part>", "</Part>", "<ETag>", "</ETag>",
        "&#xD800;", "&#0;", "<![CDATA[", "<!DOCTYPE a>", "<?xml version=\"1.0\" encoding=\"", "\"?>",
    ];

    [Fact]
    public void S3_target_head_should_give_a_row_that_can_be_stored_or_be_refused() => FuzzS3Target(
        "Content-Length:7\nETag:\"e-2\"\nx-amz-version-id:3sL4k.J\nx-amz-object-lock-legal-hold:ON\nx-amz-checksum-crc32:AQIDBA=="
            + "\nx-amz-object-lock-mode:GOVERNANCE\nx-amz-object-lock-retain-until-date:2030-01-01T00:00:00.001Z\nx-amz-meta-a:b",
        (store, text) =>
        {
            using var message = new HttpResponseMessage { Content = new ByteArrayContent([]) };
            foreach (string[] line in Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)).Split('\n')
                .Select(line => line.Split(':', 2)))
            {
                if (!message.Headers.TryAddWithoutValidation(line[0], line[^1]))
                    message.Content.Headers.TryAddWithoutValidation(line[0], line[^1]);
            }

            VersionRow row = store.RowOf(new RemoteResponse(message, []), new S3TargetObjectName("b", "k"));
            Assert.Equal(row, VersionRow.Parser.ParseFrom(row.ToByteArray()));
            Assert.True(row.ForeignId.Length > 0 && Ascii.IsValid(row.ForeignId + row.Etag));

            // A date that was read may be sent back.
            Assert.NotEmpty(HttpDate.FormatIsoExact(row.Retention?.UntilMs ?? 0));
        });

    [Fact]
    public void S3_target_tags_should_be_read_or_be_refused() => FuzzS3Target(
        "<Tagging><TagSet><Tag><Key>a</Key><Value>b&amp;c</Value></Tag><Tag><Key>d</Key><Value/></Tag></TagSet></Tagging>",
        (store, text) =>
        {
            using RemoteResponse response = AnswerOf(200, text);
            List<Pair> tags = S3TargetStore.TagsOf(response) ?? throw store.RefusalOf(response, "read tags");
            Assert.InRange(tags.Count, 0, text.Length / "<Tag/>".Length);
        });

    [Fact]
    public void S3_target_parts_should_ascend_or_be_refused() => FuzzS3Target(
        "<ListPartsResult><Part><PartNumber>1</PartNumber><Size>5</Size><ETag>\"a\"</ETag></Part>"
            + "<Part><PartNumber>2</PartNumber><Size>7</Size><ETag>&#34;b&#34;</ETag></Part></ListPartsResult>",
        (store, text) =>
        {
            using RemoteResponse response = AnswerOf(200, text);
            List<PartRow> parts = [];
            store.AddParts(response.Document ?? throw store.RefusalOf(response, "list parts"), parts);
            Assert.Equal(parts.Select(part => part.Number).Distinct().Order(), parts.Select(part => part.Number));
            Assert.All(parts, part => Assert.True(part.Number is >= 1 and <= 10_000 && part.Etag.Length > 0));
        });

    [Fact]
    public void S3_target_settings_should_promise_only_what_they_say() => FuzzS3Target(
        "<A><Status>Enabled</Status><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
            + "<Rule><Destination><Bucket>arn:aws:s3:::far/b</Bucket></Destination></Rule></A>",
        (store, text) =>
        {
            using RemoteResponse response = AnswerOf(200, text);
            S3TargetBucket state = store.CapabilitiesOf("b", isPredastore: false, [response, response, response, response]);
            Assert.True(!state.HasVersions || text.Contains("Status", StringComparison.Ordinal));
            Assert.True(!state.HasLocks || text.Contains("ObjectLockEnabled", StringComparison.Ordinal));
        });

    [Fact]
    public void S3_target_error_should_give_one_line_that_can_be_stored() => FuzzS3Target(
        "<Error><Code>InvalidStorageClass</Code><Message>The quota of the bucket is used up.</Message></Error>",
        (store, text) =>
        {
            int[] statuses = [200, 301, 400, 401, 403, 404, 500, 501, 507];
            using RemoteResponse response = AnswerOf(statuses[text.Length % statuses.Length], text);
            ReplicationError error = store.RefusalOf(response, "write an object").Error;
            Assert.Equal(error, ReplicationError.Parser.ParseFrom(error.ToByteArray()));
            Assert.True(error.Fault != ReplicationFaultKind.None && !error.Text.Any(char.IsControl));
        });

    private static RemoteResponse AnswerOf(int status, string body)
        => new(new HttpResponseMessage((HttpStatusCode)status), Encoding.UTF8.GetBytes(body));

    private void FuzzS3Target(string valid, Action<S3TargetStore, string> target)
    {
        var row = new RemoteRow { Name = "far", Address = "http://127.0.0.1:1", Region = "here", KeyId = "key" };
        using var store = new S3TargetStore(row, "s", new RemoteConnection(row, "s", TimeProvider.System, _ => true), _ => true);
        Fuzz(Inputs(valid, S3TargetGrammar), input => input.Length, input =>
        {
            try
            {
                target(store, input);
            }
            catch (Exception error) when (error is ReplicationException or S3TargetRefusalException)
            {
                throw S3Error.InvalidArgument.Because(error.Message);
            }
        });
    }
}
