using System.Text;
using CsCheck;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Protocol.Forms;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What pages send, and what their owners write about them.</summary>
public sealed partial class FuzzSpecs
{
    private const string FormPart = "--b\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nup/${filename}\r\n";
    private const string FormFile = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"C:\\a\\b.jpg\"\r\nContent-Type: image/jpeg\r\n\r\nhello\r\n--b--\r\n";

    [Fact]
    public void Form_should_give_its_fields_and_file_or_an_S3_error() => Fuzz(
        Inputs(FormPart + FormFile, [FormPart, FormFile, "--b", "--b--", "\r\n", "\r\n\r\n", "Content-Disposition: form-data; ", "name=", "\"file\"", "\"tagging\"", "filename=", "filename*=utf-8''%e2%82%ac", "=?utf-8?B?Zm9v?=", "${filename}"])
            .Select(Mostly("multipart/form-data; boundary=b", ["multipart/form-data", "; boundary=", "b", "\"b\"", "text/plain", "; charset=utf-8"])),
        input => input.Item1.Length + input.Item2.Length,
        input =>
        {
            var form = Result(UploadForm.OpenAsync(input.Item2, new MemoryStream(Encoding.Latin1.GetBytes(input.Item1)), CancellationToken.None));
            using var file = new MemoryStream();
            form.File.CopyToAsync(file, 1024).GetAwaiter().GetResult();
            form.EndAsync(CancellationToken.None).GetAwaiter().GetResult();
            var headers = new Microsoft.AspNetCore.Http.HeaderDictionary { ["x-amz-acl"] = "public-read" };
            FormHeaders.Apply(form.Fields, headers);
            if (file.Length > input.Item1.Length || (headers.ContainsKey("x-amz-acl") && form.Fields["acl"] is null && form.Fields["x-amz-acl"] is null))
                throw new InvalidOperationException($"{file.Length} bytes, {headers.Count} headers");
        });

    [Fact]
    public void Policy_of_a_form_should_judge_or_be_refused() => Fuzz(
        Inputs("""{"expiration": "2099-01-01T00:00:00.000Z", "conditions": [{"bucket": "b"}, ["starts-with", "$key", "up/"], {"acl": "private"}, ["content-length-range", 1, "10"], ]}""",
        ["{\"expiration\": \"2099-01-01T00:00:00Z\", ", "\"conditions\": [", "{\"bucket\": \"b\"}", "{\"key\": \"up/a\"}", "[\"eq\", \"$key\", ", "[\"starts-with\", ", "[\"content-length-range\", ", "]", "]}", "{", "}", "null", "1e999", "\"$\"", "\"\\ud800\"", "\"\\u0000\""]),
        input => input.Length * 2,
        input =>
        {
            var fields = new FormFields();
            fields.TryAdd("bucket", "b");
            fields.TryAdd("key", "up/a");
            fields.TryAdd("secret", "a");
            var policy = FormPolicy.Parse(Convert.ToBase64String(Encoding.UTF8.GetBytes(input)));
            if (policy.BytesMin < 0)
                throw new InvalidOperationException($"a file of {policy.BytesMin} bytes");
            if (input.Contains("secret", StringComparison.Ordinal))
                return;
            Assert.Throws<Predastore.Http.Protocol.S3Exception>(() => policy.Require(fields, 0));
        });

    [Fact]
    public void Cors_settings_should_come_back_as_they_were_read() => Fuzz(
        Inputs("<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>http://*.a</AllowedOrigin><AllowedHeader>x-*</AllowedHeader><MaxAgeSeconds>5</MaxAgeSeconds></CORSRule></CORSConfiguration>",
            ["<CORSConfiguration>", "</CORSConfiguration>", "<CORSRule>", "</CORSRule>", "<AllowedMethod>PUT</AllowedMethod>", "<AllowedOrigin>*</AllowedOrigin>", "<AllowedOrigin>", "</AllowedOrigin>", "<ExposeHeader>ETag</ExposeHeader>", "<ID>", "</ID>"])
            .Select(Mostly("http://b.a", ["http://", ".a", "*", "null"])),
        input => (input.Item1.Length * 2) + input.Item2.Length,
        input =>
        {
            byte[] stored = S3XmlWriter.BytesOf(
                xml => CorsDocument.Write(xml, CorsDocument.Read(Encoding.UTF8.GetBytes(input.Item1))));
            IReadOnlyList<CorsRule> rules = CorsDocument.Read(stored);
            if (!S3XmlWriter.BytesOf(xml => CorsDocument.Write(xml, rules)).AsSpan().SequenceEqual(stored))
                throw new InvalidOperationException("other settings");
            foreach (CorsRule rule in rules)
            {
                if (rule.AllowedOrigin(input.Item2) is { } allowed && (allowed.Any(char.IsControl) || (allowed != "*" && allowed != input.Item2)))
                    throw new InvalidOperationException($"{allowed} for {input.Item2}");
                _ = rule.AllowsHeader(input.Item2);
            }
        });

    [Fact]
    public void Log_settings_should_name_a_bucket_and_a_prefix_or_be_refused() => Fuzz(
        Inputs("<BucketLoggingStatus><LoggingEnabled><TargetBucket>b</TargetBucket><TargetPrefix>p/</TargetPrefix></LoggingEnabled></BucketLoggingStatus>",
            ["<BucketLoggingStatus>", "</BucketLoggingStatus>", "<LoggingEnabled>", "</LoggingEnabled>", "<TargetBucket>", "</TargetBucket>", "<TargetPrefix/>", "<TargetGrants>", "<Grant>", "<TargetObjectKeyFormat>", "<SimplePrefix/>", "<PartitionedPrefix/>"]),
        input => input.Length * 2,
        input =>
        {
            if (LogTarget.Read(Encoding.UTF8.GetBytes(input)) is { } target && (target.Bucket.Length == 0 || Encoding.UTF8.GetByteCount(target.Prefix) > LogTarget.PrefixBytesMax))
                throw new InvalidOperationException($"{target}");
        });

    private static T Result<T>(Task<T> read)
        => read.IsCompleted ? read.GetAwaiter().GetResult() : throw new InvalidOperationException("it waits although all bytes are there");
}
