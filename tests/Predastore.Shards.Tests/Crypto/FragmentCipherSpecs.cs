using System.Security.Cryptography;
using Predastore.Shards.Crypto;

namespace Predastore.Shards.Tests.Crypto;

public sealed class FragmentCipherSpecs
{
    private readonly Random _random = new(1);

    [Fact]
    public void System_with_OpenSSL_3_should_call_it_directly()
    {
        using var key = DataKey.Generate();
        using IFragmentCipher cipher = key.CreateCipher();
        Assert.Equal(OperatingSystem.IsLinux() && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3, cipher is OpenSslCipher);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cipher_should_match_AesGcm_and_reject_a_change_of_any_input(bool portable)
    {
        using var key = DataKey.Generate();
        using var reference = new AesGcm(key.Bytes, FragmentLayout.TagBytes);
        using IFragmentCipher cipher = portable ? new PortableCipher(key.Bytes) : key.CreateCipher();
        foreach (int length in Enumerable.Range(0, 34).Append(FragmentLayout.BodyBytesMax))
        {
            byte[] nonce = Bytes(FragmentLayout.NonceBytes), aad = Bytes(FragmentLayout.AadBytes), plain = Bytes(length);
            byte[] encrypted = [.. plain], tag = new byte[FragmentLayout.TagBytes], output = new byte[length];
            cipher.Encrypt(nonce, encrypted, encrypted, tag, aad);
            reference.Decrypt(nonce, encrypted, tag, output, aad);
            Assert.Equal(plain, output);

            foreach (byte[] changed in new[] { nonce, aad, tag, encrypted }.Where(input => input.Length > 0))
            {
                changed[^1] ^= 1;
                Assert.False(cipher.TryDecrypt(nonce, encrypted, tag, output, aad));
                Assert.Equal(new byte[length], output);
                changed[^1] ^= 1;
                Assert.True(cipher.TryDecrypt(nonce, encrypted, tag, output, aad));
                Assert.Equal(plain, output);
            }
        }
    }

    private byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        _random.NextBytes(bytes);
        return bytes;
    }
}
