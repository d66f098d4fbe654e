using System.Collections.Frozen;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Predastore.Http.Requests;

namespace Predastore.Http.Console;

/// <summary>
/// The web console: files that never change, on a port of its own. The page signs its requests in the browser and sends them to the same port, so
/// this server keeps no session and no secret, and a browser has one certificate to trust.
/// </summary>
/// <param name="serve">Serves S3, IAM and the administration.</param>
/// <param name="gate">Has the region that the page signs for, and the providers that it offers.</param>
/// <param name="links">Finds S3, for links that the page makes.</param>
/// <param name="authority">Gives the CA that clients need; null if they need none.</param>
/// <param name="log">Hears of providers that do not answer.</param>
internal sealed class ConsoleDoor(RequestDelegate serve, Gate gate, ConsoleLinks links, Func<string>? authority, ILogger log)
{
    private const string Prefix = "/_/console/";
    private const string Home = "index.html";

    // Scripts, styles and connections only of this port; in no frame, no other bases, no forms that leave the page.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly Lazy<FrozenDictionary<string, (string Type, byte[] Bytes)>> Files = new(Load);

    private readonly ConsoleSignIn _signIn = new(gate, log);

    /// <summary>Marks the connections of a listener as those of the console.</summary>
    public static ConnectionDelegate Mark(ConnectionDelegate next) => connection =>
    {
        connection.Features.Set(new ConsoleConnection());
        return next(connection);
    };

    /// <summary>True if a request came in on the port of the console.</summary>
    public static bool IsFor(HttpContext http) => http.Features.Get<ConsoleConnection>() is not null;

    public async Task HandleAsync(HttpContext http)
    {
        IHeaderDictionary headers = http.Response.Headers;

        // A video element cannot sign, so previews come from the port of S3 by links.
        string s3 = http.Request.Path == "/" ? links.EndpointOf(http) : "";
        headers.ContentSecurityPolicy = $"{Policy}; img-src 'self' blob: {s3}; media-src blob: {s3}{(s3.Length > 0 ? "; frame-src " + s3 : "")}".TrimEnd();
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";

        // A browser adds this header to nothing by itself. So no stored object can be opened as a page or script beside the keys of the user.
        // The other request gets a session for a token or a password, and it names no object.
        if (http.Request.Headers.Authorization.Count > 0 || (http.Request is { Method: "POST", Path.Value: "/" } && IsForSession(http.Request)))
        {
            http.Response.OnStarting(ForbidCaching, headers);
            await serve(http);
            return;
        }

        string path = http.Request.Path.Value ?? "/";
        string name = path == "/" ? Home : path.StartsWith(Prefix, StringComparison.Ordinal) ? path[Prefix.Length..] : "";
        bool isHead = HttpMethods.IsHead(http.Request.Method);
        if (path.StartsWith(ConsoleSignIn.Prefix, StringComparison.Ordinal) || path == ConsoleSignIn.DirectoryPath)
            await _signIn.HandleAsync(http, path);
        else if (!HttpMethods.IsGet(http.Request.Method) && !isHead)
            await WriteAsync(http, StatusCodes.Status403Forbidden, "text/plain; charset=utf-8", "The console accepts only signed requests. S3 clients must use the S3 port.\n"u8.ToArray(), isHead);
        else if (name == "settings.json")
            await WriteAsync(http, StatusCodes.Status200OK, "application/json", JsonSerializer.SerializeToUtf8Bytes(SettingsOf(http), ConsoleJson.Default.ConsoleSettings), isHead);
        else if (name == "ca.pem" && authority is not null)
            await WriteAsync(http, StatusCodes.Status200OK, "application/x-pem-file", Encoding.ASCII.GetBytes(authority()), isHead);
        else if (Files.Value.TryGetValue(name, out (string Type, byte[] Bytes) file))
            await WriteAsync(http, StatusCodes.Status200OK, file.Type, file.Bytes, isHead);
        else
            await WriteAsync(http, StatusCodes.Status404NotFound, "text/plain; charset=utf-8", "There is no such page. The console is at /.\n"u8.ToArray(), isHead);
    }

    // A cached object could be opened on this port without a signature, and would outlive the signing out.
    private static Task ForbidCaching(object state)
    {
        var headers = (IHeaderDictionary)state;
        headers["x-stored-cache-control"] = headers.CacheControl;
        headers.CacheControl = "no-store";
        return Task.CompletedTask;
    }

    private ConsoleSettings SettingsOf(HttpContext http) => new(gate.Region, links.EndpointOf(http), authority is not null);

    private static bool IsForSession(HttpRequest request)
        => request.QueryString.Value is "?Action=AssumeRoleWithWebIdentity" or "?Action=AssumeRoleWithLDAPIdentity";

    private static async Task WriteAsync(HttpContext http, int status, string type, byte[] bytes, bool isHead)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        http.Response.ContentLength = bytes.Length;

        // A new version of the program brings new files under the same names.
        http.Response.Headers.CacheControl = "no-cache";
        if (!isHead)
            await http.Response.Body.WriteAsync(bytes, http.RequestAborted);
    }

    private static FrozenDictionary<string, (string, byte[])> Load()
    {
        Assembly assembly = typeof(ConsoleDoor).Assembly;
        const string Folder = "console/";
        return assembly.GetManifestResourceNames().Where(name => name.StartsWith(Folder, StringComparison.Ordinal)).ToFrozenDictionary(name => name[Folder.Length..].Replace('\\', '/'), name =>
        {
            using Stream file = assembly.GetManifestResourceStream(name)!;
            byte[] bytes = new byte[file.Length];
            file.ReadExactly(bytes);
            return (TypeOf(name), bytes);
        });
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        _ => "image/svg+xml",
    };

    private sealed class ConsoleConnection;
}
