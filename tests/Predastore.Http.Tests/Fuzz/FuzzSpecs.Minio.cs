using System.IO.Compression;
using System.Text;
using System.Text.Json;
using CsCheck;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Minio;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>Archives of MinIO come from wherever an administrator found them.</summary>
public sealed partial class FuzzSpecs
{
    private static readonly string[] ZipGrammar = ["PK\u0001\u0002", "PK\u0003\u0004", "PK\u0005\u0006", "PK\u0006\u0006", "iam-assets/users.json", "\u00ff\u00ff\u00ff\u00ff", "\0\0\0\0"];

    /// <summary>Stands for the window that unpacking needs, however small a file is.</summary>
    private const int UnpackingBytes = 1000;

    /// <summary>A short statement about s3:* can become one that names all actions on buckets.</summary>
    private const int StatementGrowth = 30;

    [Fact]
    public void Archive_should_give_its_files_or_say_what_is_wrong()
    {
        using var zip = new MemoryStream();
        using (var archive = new ZipArchive(zip, ZipArchiveMode.Create, leaveOpen: true))
        {
            using Stream users = archive.CreateEntry("iam-assets/users.json").Open();
            users.Write("""{"alice":{"secretKey":"a secret of alice","status":"enabled"}}"""u8);
        }

        Fuzz(
            Inputs(Encoding.Latin1.GetString(zip.ToArray()), ZipGrammar),
            input => input.Length + UnpackingBytes,
            input =>
            {
                try
                {
                    using var content = new MemoryStream(Encoding.Latin1.GetBytes(input));
                    MinioJson.Read("fuzz", MinioArchive.Read("fuzz", content, ArchiveKind.Iam)[0], MinioJson.Default.DictionaryStringMinioUser);
                }
                catch (MinioArchiveException error)
                {
                    throw S3Error.InvalidArgument.Because(error.Message);
                }
            });
    }

    [Fact]
    public void Files_of_an_archive_should_give_what_they_say_or_be_named()
    {
        using var export = new MinioExport();
        var files = new Dictionary<string, string>
        {
            ["users.json"] = """{"alice":{"secretKey":"a secret of alice","status":"enabled"}}""",
            ["groups.json"] = """{"dev":{"status":"disabled","members":["alice"]}}""",
            ["svcaccts.json"] = """{"key":{"parent":"alice","secretKey":"secret","claims":{"sa-policy":"embedded-policy"},"sessionPolicy":{"Statement":null},"status":"on","expiration":"2099-01-01T00:00:00Z"}}""",
            ["user_mappings.json"] = """{"alice":{"policy":"readwrite,other"}}""",
        };
        Fuzz(
            Gen.Int[0, files.Count - 1].SelectMany(at => Inputs(files.ElementAt(at).Value, ["null", "{}", "[]", "\"\"", "\"alice\"", "\"a b\"", "\"\\ud800\"", ":", ",", "{", "}", "1e9"]).Select(text => (files.ElementAt(at).Key, text))),
            input => (input.text.Length + (UnpackingBytes * files.Count)) * StatementGrowth,
            input =>
            {
                foreach ((string name, string text) in files)
                    export.Iam[name] = name == input.Key ? input.text : text;
                try
                {
                    MinioImport import = MinioImport.Read(export.WriteIam(), null, null, DateTimeOffset.UnixEpoch);
                    if (import.Items.OfType<ImportedKey>().Any(key => !import.Items.OfType<ImportedUser>().Any(user => user.Name == key.User)))
                        throw new InvalidOperationException("a key without its user");
                }
                catch (MinioArchiveException error)
                {
                    throw S3Error.InvalidArgument.Because(error.Message);
                }
            });
    }

    [Fact]
    public void Policy_of_MinIO_should_become_one_that_this_store_takes() => Fuzz(
        Inputs(MinioExport.ReadWrite, [.. PolicyGrammar, "\"Allow\"", "\"Action\": [\"admin:*\"]", "\"Resource\": [\"arn:aws:s3:::*-logs/*\"]"]),
        input => (input.Length + UnpackingBytes) * StatementGrowth,
        input =>
        {
            JsonElement policy;
            try
            {
                policy = JsonSerializer.Deserialize(Encoding.UTF8.GetBytes(input), MinioJson.Default.JsonElement);
            }
            catch (JsonException error)
            {
                throw S3Error.InvalidArgument.Because(error.Message);
            }

            if (new MinioPolicy().Convert(policy) is { } text)
                PolicyRules.CheckIdentityPolicy(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Identity));
            if (new MinioPolicy("b").Convert(policy) is { } ofBucket)
                PolicyRules.CheckBucketPolicy(PolicyDocument.Parse(Encoding.UTF8.GetBytes(ofBucket), PolicyKind.Bucket), "b");
        });

    [Fact]
    public void Config_line_should_become_a_target_or_a_refusal() => Fuzz(
        Inputs(
            "notify_webhook:a endpoint=http://127.0.0.1/a?b=c auth_token=\"Basic YTpi\"",
            ["\"", "'", "=", " ", ":", " url=amqp://a:%@b", " routing_key=a", " sasl=on", " tls=on", " token=a"]),
        input => (input.Length + UnpackingBytes) * StatementGrowth,
        input => Assert.All(Enum.GetValues<Actors.Metadata.TargetKind>(), kind => Assert.True(
            Record.Exception(() => McTargetSettings.Translate(kind, McConfigLine.Parse(input))) is null or IamError)));

    [Fact]
    public void Repair_should_take_any_stored_text() => Fuzz(
        Inputs(
            """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"""
                + "\"Resource\":[\"arn:aws:s3:::b/a*\"],\"Principal\":\"*\"}]}",
            [.. PolicyGrammar, ",\"Principal\":\"*\"", "\"s3:GetObjectVersion\","]),
        input => (input.Length + UnpackingBytes) * StatementGrowth,
        input =>
        {
            if (MinioRepair.OfIdentity(input)?.Text is { } text)
                PolicyRules.CheckIdentityPolicy(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Identity));
            if (MinioRepair.OfBucket("b", input)?.Text is { } ofBucket)
                PolicyDocument.Parse(Encoding.UTF8.GetBytes(ofBucket), PolicyKind.Bucket);
        });
}
