using System.Text;
using CsCheck;
using Predastore.Http.Protocol.Forms;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;
using Predastore.Shards;
using Predastore.Testing;

namespace Predastore.Http.Tests.Forms;

/// <summary>How a form is read: as it comes, within its bounds, and whole or not at all.</summary>
public sealed class UploadFormSpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string Boundary = "b-0";

    [Fact]
    public void File_should_come_out_as_it_went_in_however_it_is_cut()
    {
        // Pieces that look like the end of a part, up to its last byte.
        string[] pieces = ["\r\n--b-", "\r\n--b-1", "\r\n--", "\r\n", "\r", "\n", "-", "--b-0", "\0", "\u00ff", "x", new string('y', 5000)];
        Gen<string> piece = Gen.Int[0, pieces.Length - 1].Select(at => pieces[at]);
        Gen.Select(piece.Array[0, 40].Select(string.Concat).Where(content => !content.Contains($"\r\n--{Boundary}", StringComparison.Ordinal)), Gen.Int[1, 70_000], Gen.Int[0, 3]).Seeded().Sample((content, slice, fields) =>
        {
            var body = new StringBuilder();
            for (int field = 0; field < fields; field++)
                body.Append($"--{Boundary}\r\nContent-Disposition: form-data; name=\"f{field}\"\r\n\r\n{content.Length}\r\n");
            body.Append($"--{Boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\n\r\n{content}\r\n--{Boundary}--\r\n");
            Assert.Equal(content, ReadAsync(body.ToString(), slice, fields, $"{content.Length}").GetAwaiter().GetResult());
        });

        static async Task<string> ReadAsync(string body, int slice, int fields, string text)
        {
            UploadForm form = await UploadForm.OpenAsync($"multipart/form-data; boundary={Boundary}", new Slices(Encoding.Latin1.GetBytes(body), slice), CancellationToken.None);
            Assert.Equal(fields, form.Fields.Names.Count());
            Assert.All(form.Fields.Names, name => Assert.Equal(text, form.Fields[name]));
            using var file = new MemoryStream();
            await form.File.CopyToAsync(file);
            await form.EndAsync(CancellationToken.None);
            return Encoding.Latin1.GetString(file.ToArray());
        }
    }

    [Theory]
    [InlineData("photo.jpg", "photo.jpg")]
    [InlineData("C:\\\\Users\\\\eric\\\\photo.jpg", "photo.jpg")]
    [InlineData("C:\\dir/photo.jpg", "photo.jpg")]
    [InlineData("the \\\"best\\\".jpg", "the \"best\".jpg")]
    [InlineData("grün.jpg", "grün.jpg")]
    [InlineData(null, "${filename}")]
    public async Task Variable_should_be_the_name_of_the_file_without_its_folders(string? fileName, string key)
    {
        string? sent = fileName is null ? null : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(fileName));
        RawAnswer answer = await (Form(("key", "${filename}"), ("success_action_status", "201")) with { FileName = sent })
            .Sign(WireDoor.Main, """{"bucket": "guarded"}""", """["starts-with", "$key", ""]""", """{"success_action_status": "201"}""").SendAsync();
        Assert.Equal((201, key), (answer.Status, answer.Element("Key").Replace("&quot;", "\"", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Form_that_is_not_whole_or_not_one_should_store_nothing()
    {
        FormCall form = Form(("key", "k")).Sign(WireDoor.Main, """{"bucket": "guarded"}""", """{"key": "k"}""");
        (string, string) long1 = ("x-ignore-1", new string('a', UploadForm.FieldBytesMax));
        foreach ((FormCall call, string expected) in new[]
        {
            (form with { Bend = body => body[..^20] }, "400 MalformedPOSTRequest"),
            (form with { Bend = body => body[..(body.IndexOf("page sends", StringComparison.Ordinal) + 4)] }, "400 MalformedPOSTRequest"),
            (form with { Bend = _ => "" }, "400 MalformedPOSTRequest"),
            (form with { Bend = body => body.Replace("Content-Disposition", "Content-Position", StringComparison.Ordinal) }, "400 MalformedPOSTRequest"),
            (form with { ContentType = "multipart/form-data" }, "400 MalformedPOSTRequest"),
            (form with { ContentType = "multipart/form-data; boundary=other" }, "400 MalformedPOSTRequest"),
            (form with { ContentType = "application/json" }, "412 PreconditionFailed"),
            (form with { File = null }, "400 InvalidArgument"),
            (form with { Behind = [("file", "another")] }, "400 InvalidArgument"),
            (form with { Fields = [.. form.Fields, ("Key", "other")] }, "400 InvalidArgument"),
            (form with { Fields = [.. form.Fields, long1] }, "400 MaxPostPreDataLengthExceeded"),
            (form with { Fields = [.. form.Fields, ("x-ignore-1", string.Concat(Enumerable.Repeat("${filename}", 3000)))], FileName = new string('f', 8000) }, "400 MaxPostPreDataLengthExceeded"),
            (form.Without("key"), "400 InvalidArgument"),
            (form.With("key", ""), "400 InvalidArgument"),
            (form.With("key", new string('k', 1025)), "400 KeyTooLongError"),
            (form with { Bend = body => body.Replace("\r\n\r\nk\r\n", "\r\n\r\n\u00ff\r\n", StringComparison.Ordinal) }, "400 InvalidArgument"),
            (form with { Bucket = "absent-bucket" }, "403 AccessDenied"),
            (Form(("key", "k")) with { Bucket = "absent-bucket" }, "404 NoSuchBucket"),
            (form with { Headers = [("x-amz-content-sha256", new string('0', 64))] }, "400 InvalidArgument"),
        })
            Assert.Equal(expected, (await call.SendAsync()).ToString());
        Assert.Equal(404, (await door.AskAsync(WireDoor.Main, "GET", "k")).Status);
    }

    [Fact]
    public async Task Signature_of_a_header_or_url_should_not_stand_for_that_of_the_form()
    {
        foreach (Proof proof in new[] { Proof.Header, Proof.Query })
        {
            S3Call post = door.Call(WireDoor.Main, "POST", body: "x") with { Proof = proof, Unsigned = [("Content-Type", "multipart/form-data; boundary=b")] };
            Assert.Equal("400 InvalidArgument", (await post.SendAsync()).ToString());
        }
    }

    private FormCall Form(params (string, string)[] fields) => new(door.Door, PolicyDoor.Bucket, fields);

    // Gives a few bytes at a time, as a line does.
    private sealed class Slices(byte[] bytes, int slice) : ForwardStream
    {
        private int _at;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = Math.Min(Math.Min(buffer.Length, slice), bytes.Length - _at);
            bytes.AsSpan(_at, count).CopyTo(buffer.Span);
            _at += count;
            return ValueTask.FromResult(count);
        }
    }
}
