using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Predastore.Shards;

namespace Predastore.Http.Protocol.Forms;

/// <summary>
/// A form with a file (<c>multipart/form-data</c>), read as a stream: first the fields, whose size is limited, then the file. Fields behind the file
/// are ignored, as in S3: a page sends its submit button there.
/// </summary>
internal sealed class UploadForm
{
    /// <summary>Largest size of the fields before the file, with their headers and boundaries. The longest field is the token of a session.</summary>
    public const int FieldBytesMax = 64 << 10;

    private const string FileNameVariable = "${filename}";
    private const string FormType = "multipart/form-data";
    private const int BufferBytes = 64 << 10;
    private const int BoundaryCharsMax = 256;
    private const int FieldsBehindMax = 100;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly MultipartReader _reader;
    private readonly int _boundaryBytes;
    private long _bytes;

    private UploadForm(string boundary, Stream body)
    {
        _reader = new MultipartReader(boundary, body, BufferBytes);
        _boundaryBytes = boundary.Length + "\r\n--\r\n\r\n\r\n".Length;
    }

    /// <summary>The fields before the file, with the file's name where they ask for it.</summary>
    public FormFields Fields { get; } = new();

    /// <summary>The file's bytes; to be read to the end before <see cref="EndAsync"/>.</summary>
    public Stream File { get; private set; } = Stream.Null;

    /// <summary>Reads up to the file.</summary>
    /// <param name="contentType">Of the request.</param>
    /// <param name="body">Its body.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">
    /// PreconditionFailed for a body of another type, MalformedPOSTRequest, MaxPostPreDataLengthExceeded, InvalidArgument.
    /// </exception>
    public static async Task<UploadForm> OpenAsync(string? contentType, Stream body, CancellationToken cancel)
    {
        var form = new UploadForm(Boundary(contentType), body);
        while (await form.NextAsync(cancel) is { } part)
        {
            form.Count(form._boundaryBytes);
            foreach ((string header, StringValues values) in part.Headers ?? [])
                form.Count(header.Length + values.ToString().Length);
            string name = NameOf(part, out string? fileName) ?? throw Malformed("a part of it has no Content-Disposition with a name");
            if (name.Equals(FormFields.File, StringComparison.OrdinalIgnoreCase))
            {
                form.File = new FormFile(part.Body);
                if (fileName is not null)
                    form.FillIn(fileName);
                return form;
            }

            if (!form.Fields.TryAdd(name, await form.TextAsync(name, part.Body, cancel)))
                throw S3Error.InvalidArgument.With("ArgumentName", name, $"The form has the field {name} more than once.");
        }

        throw NotOneFile();
    }

    /// <summary>Reads what comes behind the file, so that a form that was cut off is noticed.</summary>
    /// <exception cref="S3Exception">InvalidArgument for a second file, MalformedPOSTRequest.</exception>
    public async Task EndAsync(CancellationToken cancel)
    {
        _reader.BodyLengthLimit = FieldBytesMax;
        for (int count = 0; await NextAsync(cancel) is { } part; count++)
        {
            if (NameOf(part, out _) is { } name && name.Equals(FormFields.File, StringComparison.OrdinalIgnoreCase))
                throw NotOneFile();
            if (count == FieldsBehindMax)
                throw Malformed($"it has more than {FieldsBehindMax} fields after the file");
        }
    }

    private static string Boundary(string? contentType)
    {
        if (!MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type) || !type.MediaType.Equals(FormType, StringComparison.OrdinalIgnoreCase))
            throw S3Error.PreconditionFailed.With("Condition", $"Bucket POST must be of the enclosure-type {FormType}");
        string boundary = HeaderUtilities.RemoveQuotes(type.Boundary).ToString();
        return boundary.Length is > 0 and <= BoundaryCharsMax ? boundary : throw Malformed("its Content-Type has no boundary, or one that is too long");
    }

    private void FillIn(string fileName)
    {
        foreach (string name in Fields.Names.ToArray())
        {
            string text = Fields[name] ?? "";
            int places = text.AsSpan().Count(FileNameVariable);
            if (places == 0)
                continue;
            Count(places, fileName.Length);
            Fields.Set(name, text.Replace(FileNameVariable, fileName, StringComparison.Ordinal));
        }
    }

    private void Count(int bytes, int times = 1)
    {
        _bytes += (long)bytes * times;
        if (_bytes > FieldBytesMax)
            throw S3Error.MaxPostPreDataLengthExceeded.With("MaxPostPreDataLengthBytes", $"{FieldBytesMax}");
    }

    private async Task<string> TextAsync(string name, Stream part, CancellationToken cancel)
    {
        using var text = new MemoryStream();
        byte[] buffer = new byte[1024];
        while (true)
        {
            int count = await ReadAsync(part, buffer, cancel);
            if (count == 0)
                break;
            Count(count);
            text.Write(buffer, 0, count);
        }

        try
        {
            return StrictUtf8.GetString(text.GetBuffer(), 0, (int)text.Length);
        }
        catch (DecoderFallbackException)
        {
            throw S3Error.InvalidArgument.With("ArgumentName", name, $"The field {name} is not valid UTF-8. Send the page with the charset UTF-8.");
        }
    }

    private async Task<MultipartSection?> NextAsync(CancellationToken cancel)
    {
        try
        {
            return await _reader.ReadNextSectionAsync(cancel);
        }
        catch (Exception error) when (IsOfForm(error))
        {
            throw Malformed(error.Message);
        }
    }

    private static async ValueTask<int> ReadAsync(Stream part, Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            return await part.ReadAsync(buffer, cancel);
        }
        catch (Exception error) when (IsOfForm(error))
        {
            throw Malformed(error.Message);
        }
    }

    // Errors of the connection are no errors of the form.
    private static bool IsOfForm(Exception error)
        => error is InvalidDataException or IOException and not (BadHttpRequestException or ConnectionResetException);

    private static string? NameOf(MultipartSection part, out string? fileName)
    {
        fileName = null;
        if (!ContentDispositionHeaderValue.TryParse(part.ContentDisposition, out ContentDispositionHeaderValue? disposition) || disposition.Name.Length == 0)
            return null;
        StringSegment file = disposition.FileNameStar.HasValue ? disposition.FileNameStar : disposition.FileName;
        if (file.HasValue)
        {
            // Some programs escape a quote, and some browsers send the whole path.
            string path = HeaderUtilities.RemoveQuotes(file).ToString().Replace("\\\"", "\"", StringComparison.Ordinal);
            fileName = path[(path.LastIndexOfAny(['/', '\\']) + 1)..];
        }

        return HeaderUtilities.RemoveQuotes(disposition.Name).ToString();
    }

    private static S3Exception NotOneFile()
        => S3Error.InvalidArgument.With("ArgumentName", FormFields.File, "POST requires exactly one file upload per request.");

    private static S3Exception Malformed(string why)
        => S3Error.MalformedPostRequest.Because($"The body of the request is not well-formed {FormType}: {why}.");

    private sealed class FormFile(Stream part) : ForwardStream
    {
        /// <inheritdoc/>
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            => UploadForm.ReadAsync(part, buffer, cancellationToken);
    }
}
