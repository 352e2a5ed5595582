# The server. After setting it: nannyagent register && systemctl restart nannyagent
#api_url: https://nanny.example.com
