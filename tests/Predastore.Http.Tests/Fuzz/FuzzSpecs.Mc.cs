using System.Text;
using CsCheck;
using Predastore.Http.Identity;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>The encrypted bodies of <c>mc admin</c>.</summary>
public sealed partial class FuzzSpecs
{
    [Theory]
    [InlineData(0)]
    [InlineData(16 << 10)]
    [InlineData((32 << 10) + 1)]
    public async Task Sealed_body_should_open_only_whole(int length)
    {
        byte[] plain = new byte[length], body = McCipher.Seal("secret", plain);

        Assert.Equal(plain, await McCipher.OpenAsync("secret", body, default));
        await Assert.ThrowsAsync<IamError>(() => McCipher.OpenAsync("other", body, default));
        await Assert.ThrowsAsync<IamError>(() => McCipher.OpenAsync("secret", body[..^17], default));
    }

    [Fact]
    public void Changed_body_should_be_refused()
    {
        const int KindAt = 32;
        string whole = Encoding.Latin1.GetString(McCipher.Seal("secret", "{}"u8));
        Fuzz(
            // The kinds 0 and 1 take 64 MiB by design.
            Inputs(whole, ["\0", "\u0002", "\u00ff"])
                .Where(input => input.Length <= KindAt || input[KindAt] is > '\u0001' and <= '\u00ff'),
            input => input.Length,
            input =>
            {
                Task<byte[]> opening = McCipher.OpenAsync("secret", Encoding.Latin1.GetBytes(input), default);
                if (opening.Exception?.InnerException is IamError error)
                    throw S3Error.InvalidArgument.Because(error.Message);
                Assert.Equal("{}"u8.ToArray(), opening.GetAwaiter().GetResult());
            });
    }
}
